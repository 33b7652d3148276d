import { z } from 'zod';
import { type Infer, ratioSchema } from './schema.ts';
import { warmUpSchema } from './warm-up.ts';

export const serviceProfileSchema = z.object({
  /** What the service's fresh pods do. Unset until a control has shown a warm-up. */
  warmUp: warmUpSchema.exactOptional(),
  /** The share of stable's requests that take the route, and so follow the weight. Unset if it was not measured. */
  routedShare: ratioSchema.exactOptional(),
});
/** The properties of a service that only a release can measure. A promotion stores them for the next release. */
export type ServiceProfile = Infer<typeof serviceProfileSchema>;
