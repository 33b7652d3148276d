// Checks that no run ends green while its new version harmed clearly more of its requests than the old version did.
import { getReleaseStart, listClaimedReleases, readClaimedResult } from './claims.ts';
import { describeFailures } from './harm-failures.ts';
import { splitRequestsByVersion } from './harm-requests.ts';
import { describeSlowdown } from './harm-slowdown.ts';
import type { RecordedRun, WorldRecord } from './record.ts';

/** The true limits of canary analysis. A test that promotes a harmful version must name one of them. */
export const HARM_LIMITS = [
  'nothing measurable differed',
  'too few requests',
  'within a stated tolerance',
  'the team asked for it',
] as const;

export type HarmLimit = (typeof HARM_LIMITS)[number];

const isGreen = (status = ''): boolean => status === 'promoted' || status === 'passed';

const overrulesAnalysis = ({ inputs }: RecordedRun): boolean =>
  inputs['skip-analysis'] === 'true' || inputs['mode'] === 'dry-run' || inputs['command'] === 'promote';

const namesSource = ({ inputs }: RecordedRun): boolean => Boolean(inputs['metrics'] || inputs['load']);

export const checkHarm = (record: WorldRecord, run: RecordedRun): readonly string[] => {
  if (!isGreen(run.outputs['status'])) return [];
  const foundNoSource = readClaimedResult(run)?.notAnalysedCause === 'no-metrics';
  const faults: string[] = [];
  for (const { rollout } of listClaimedReleases(run)) {
    const start = getReleaseStart(run, rollout);
    const releaseRuns = record.runs.filter(({ startedAt, endedAt }) => endedAt >= start && startedAt <= run.endedAt);
    if (releaseRuns.some(overrulesAnalysis)) continue;
    if (foundNoSource && !releaseRuns.some(namesSource)) continue;

    const requests = splitRequestsByVersion(record, rollout, start, run.endedAt);
    const harm = describeFailures(requests) ?? describeSlowdown(requests);
    if (harm !== null) faults.push(`the new version of ${rollout.deployment} ${harm}`);
  }
  return faults;
};
