import { z } from 'zod';
import { WORST_FIRST } from '../clusters.ts';

const text = z.string();
/** Within what a Date can say. */
const time = z.number().min(0).max(8e15);
const named = { namespace: text, deployment: text };
const reported = { ...named, standing: z.enum(WORST_FIRST), text, runUrl: text.nullable() };

const OPEN = z.object({
  ...reported,
  /** `1.4.1 → 1.4.2`; '': not known. */
  versions: text,
  /** Share of users on the new version; null: not known. */
  percent: z.number().nullable(),
  step: text,
  savedAt: time.nullable(),
});

const PAST = z.object({ ...reported, cluster: text, at: time, commit: text, title: text });

const HISTORY = z.object({
  /** The run and the repositories that it was read for: further steps need not ask GitHub again. */
  key: text,
  rollouts: z.array(PAST),
  /** How far it looks back; null: it is switched off. */
  reach: text.nullable(),
  problems: z.array(text),
});

/** What one step saw. It lies beside the page and is published with it, so it has nothing that the page would not show. */
const SNAPSHOT = z.object({
  schemaVersion: z.literal(1),
  cluster: text,
  /** `shop`, `all namespaces`. */
  scope: text,
  at: time,
  /** null: the cluster could not be read. */
  open: z.array(OPEN).nullable(),
  /** `version` null: it could not be read. */
  stable: z.array(z.object({ ...named, version: text.nullable() })),
  problems: z.array(text),
  history: HISTORY,
});

export type Open = Readonly<z.infer<typeof OPEN>>;
export type Past = Readonly<z.infer<typeof PAST>>;
export type History = Readonly<z.infer<typeof HISTORY>>;
export type Snapshot = Readonly<z.infer<typeof SNAPSHOT>>;

/** null: it is none, or of a later version. */
export const parseSnapshot = (json: string): Snapshot | null => {
  try {
    return SNAPSHOT.parse(JSON.parse(json));
  } catch {
    return null;
  }
};
