// The audit with which every test of a whole release ends. test/README.md describes it.

import { checkCounts } from './counts.ts';
import { checkData } from './data.ts';
import { checkHarm, type HarmLimit } from './harm.ts';
import { checkLeftovers } from './leftovers.ts';
import { checkReadability } from './readability.ts';
import type { RecordedRun, WorldRecord } from './record.ts';
import { checkSecrets } from './secrets.ts';
import { checkThresholds } from './thresholds.ts';
import { checkVersionAndWeight } from './version-and-weight.ts';

const checkEachRun =
  (check: (record: WorldRecord, run: RecordedRun) => readonly string[]) =>
  (record: WorldRecord): readonly string[] =>
    record.runs.flatMap((run, index) =>
      check(record, run).map((fault) => `run ${index + 1} (${run.outputs['status'] ?? 'no status'}): ${fault}`),
    );

const CHECKS = {
  'version and weight': checkEachRun(checkVersionAndWeight),
  counts: checkEachRun(checkCounts),
  thresholds: checkEachRun(checkThresholds),
  harm: checkEachRun(checkHarm),
  leftovers: checkEachRun(checkLeftovers),
  data: checkEachRun(checkData),
  readability: checkEachRun((_record, { summary }) => checkReadability(summary)),
  secrets: checkSecrets,
} as const;

export type AuditCheck = keyof typeof CHECKS;

export const AUDIT_CHECKS = Object.keys(CHECKS) as readonly AuditCheck[];

/** Says why the record cannot judge a test. For `harm`, it names the limit that lets a harmful version through. */
export type SkipReason<Check extends AuditCheck> = Check extends 'harm' ? HarmLimit : string;

/** The checks that a test opts out of. */
export type SkippedChecks = { [Check in AuditCheck]?: SkipReason<Check> };

export interface AuditFault {
  readonly check: AuditCheck;
  readonly text: string;
}

export const auditRecord = (record: WorldRecord, skipped: SkippedChecks = {}): readonly AuditFault[] => {
  if (record.runs.length === 0) return [];
  return AUDIT_CHECKS.filter((check) => !skipped[check]).flatMap((check) =>
    CHECKS[check](record).map((text) => ({ check, text })),
  );
};

export const formatAuditFaults = (faults: readonly AuditFault[]): string =>
  faults.map(({ check, text }) => `audit of ${check}: ${text}`).join('\n');
