import { z } from 'zod';
import { type Infer, textSchema } from './schema.ts';

/** The concerns that the metrics may be blind, because something else that the run has seen disagrees with them. */
const DISAGREEMENTS = ['uncounted-errors', 'low-share', 'silent-pods', 'unreliable-counters'] as const;

export const concernSchema = z.object({
  kind: z.enum([
    ...DISAGREEMENTS,
    'stable-degrades',
    'stable-broken',
    'route-vanished',
    'slower',
    'weak-evidence',
    'late-errors',
    'stable-slow',
    'did-not-return',
  ]),
  text: textSchema,
});
/** A warning that the headline must name, because it casts doubt on a release that passed. */
export type Concern = Infer<typeof concernSchema>;

export const isDisagreement = ({ kind }: Concern): boolean => DISAGREEMENTS.some((other) => other === kind);
