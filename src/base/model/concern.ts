import { z } from 'zod';
import { type Infer, textSchema } from './schema.ts';

export const concernSchema = z.object({
  kind: z.enum(['stable-broken', 'route-vanished', 'weak-evidence', 'late-errors', 'stable-slow']),
  text: textSchema,
});
/** A warning that the headline must name, because it casts doubt on a release that passed. */
export type Concern = Infer<typeof concernSchema>;
