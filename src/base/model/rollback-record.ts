// The content of a rollback record, which has the objects that a release replaced.
import { z } from 'zod';
import type { KubeObject } from '../kube/objects.ts';
import { isRecord } from '../util/shape.ts';
import { type ReleaseRecord, releasedRefSchema } from './whole-release.ts';

const objectSchema = z.custom<KubeObject>((value) => isRecord(value) && isRecord(value['metadata']));

export const replacedObjectsSchema = z.array(
  z.object({
    ref: releasedRefSchema,
    /** The object as it was live just before the write. Null if the release created it. */
    before: objectSchema.nullable(),
    /** The object as the write was to leave it. Null if the release created or deleted it. */
    after: objectSchema.nullable(),
  }),
);
/** One write of a release. An object that is written in two steps, as stable is, has two entries. */
export type ReplacedObject = Readonly<z.infer<typeof replacedObjectsSchema>[number]>;

export interface RecordedRelease {
  readonly record: Pick<ReleaseRecord, 'via' | 'digest' | 'group' | 'changes' | 'openRollback'>;
  /** The entries of its rollback record. Empty if the release has none. */
  readonly rollbackEntries: readonly ReplacedObject[];
}
