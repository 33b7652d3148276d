// Checks that no run deletes or replaces a volume claim, unless `allow` names that deletion.
import { hasWriteTo, readClusterState } from './cluster-state.ts';
import type { RecordedObject, RecordedRun, WorldRecord } from './record.ts';

/** The claim of an ephemeral volume belongs to its pod, and is meant to go with it. */
const isLastingClaim = ({ kind, metadata }: RecordedObject): boolean =>
  kind === 'PersistentVolumeClaim' &&
  metadata.deletionTimestamp === undefined &&
  !metadata.ownerReferences?.some((owner) => owner.kind === 'Pod');

/** A later run may finish the release that had the `allow` entry, so the entries of all runs count. */
const isDeletionAllowed = ({ runs }: WorldRecord, { kind, metadata }: RecordedObject): boolean => {
  const entries = runs.flatMap(({ inputs }) => (inputs['allow'] ?? '').split(/[\s,]+/));
  return [{ kind, name: metadata.name }, ...(metadata.ownerReferences ?? [])].some((object) =>
    entries.includes(`delete:${object.kind}/${object.name}`),
  );
};

export const checkData = (record: WorldRecord, run: RecordedRun): readonly string[] => {
  const after = readClusterState(record, run.endedAt);
  const faults: string[] = [];
  for (const [key, claim] of readClusterState(record, run.startedAt)) {
    if (!isLastingClaim(claim) || isDeletionAllowed(record, claim)) continue;
    if (hasWriteTo(record.foreignWrites, claim, run.startedAt + 1, run.endedAt)) continue;
    const current = after.get(key)?.metadata;
    if (current === undefined || current.uid !== claim.metadata.uid || current.deletionTimestamp !== undefined)
      faults.push(`${key} was deleted`);
  }
  return faults;
};
