// Checks a stable that a run leaves as it is: whether its version had a canary, and whether it serves requests.

import { downgradeAllowedErrors } from '../../base/findings/allow.ts';
import { createFinding, hasErrors } from '../../base/findings/finding.ts';
import { findUpdateCompletionTime } from '../../base/kube/deployment.ts';
import { isSameImage } from '../../base/kube/image-name.ts';
import { parseLastReleaseAnnotation } from '../../base/kube/last-release.ts';
import type { KubeObject } from '../../base/kube/objects.ts';
import { listWorkloadImages } from '../../base/kube/workloads.ts';
import type { PastRelease } from '../../base/model/failed-version.ts';
import { listNamedDeployments } from '../../base/model/group.ts';
import { isPromotedOrPassed, type JobResult, type NoCanaryCause, type RunOutcome } from '../../base/model/outcome.ts';
import { rejectWithFindings } from '../../base/model/rejection.ts';
import { endsAtVerdict } from '../../base/model/until-verdict.ts';
import { aboutBrokenPath, listNamedOutages } from '../../base/traffic/outage.ts';
import { followTrafficPaths, withUnreadyPodsAsFault } from '../../base/traffic/paths.ts';
import { readTrafficObjects } from '../../preflight/routes/read-traffic.ts';
import { parseReleaseRecord, readRecordToUndo, readReleaseRecord } from '../whole-release/record.ts';
import type { ReleaseInput } from './release-input.ts';
import type { ReleasePreflight } from './whole-release-preflight.ts';

const isReleaseOf = ({ images }: PastRelease, stable: KubeObject): boolean =>
  images.length > 0 &&
  images.every((image) => listWorkloadImages(stable).some((running) => isSameImage(running.image, image)));

/** True if another client has deployed other files since the action's last whole release. Their images may be the same. */
const hasOtherFiles = (stable: KubeObject): boolean => {
  const record = parseReleaseRecord(stable);
  const { templateOnlyAt = 0 } = parseLastReleaseAnnotation(stable);
  return record !== null && readRecordToUndo(stable) === null && templateOnlyAt <= (record.promotedAt ?? 0);
};

/** Returns null if the action has released, or passed, the version that each named Deployment runs. */
const findBypassedCanary = async (input: ReleaseInput, namespace: string): Promise<NoCanaryCause | null> => {
  const { spec, cluster, workload, cancelSignal, listPastReleases } = input;
  if (spec.command === 'rollback' || listPastReleases === undefined) return null;
  const ownsFiles = spec.wholeRelease !== undefined && !endsAtVerdict(spec);
  for (const name of listNamedDeployments(spec)) {
    const stable = await cluster.read(workload.getStableRef(namespace, name), cancelSignal);
    if (stable.kind !== 'ok' || readReleaseRecord(stable.value) !== null) continue;
    const history = await listPastReleases(namespace, name);
    // A canary has since been compared with these pods and has failed, so this run is its revert.
    const updatedAt = findUpdateCompletionTime(stable.value) ?? Number.POSITIVE_INFINITY;
    if (history.some(({ status, startedAt }) => status === 'rolled-back' && Date.parse(startedAt) >= updatedAt))
      continue;
    const releases = history.filter((release) => isReleaseOf(release, stable.value));
    if (!releases.some(({ status }) => isPromotedOrPassed(status)))
      return releases.some(({ status }) => status === 'rolled-back') ? 'already-failed' : 'already-deployed';
    if (ownsFiles && hasOtherFiles(stable.value)) return 'already-deployed';
  }
  return null;
};

/** Returns a function that adds a bypassed canary to the result. The records are read before the run replaces them. */
export const prepareBypassNotice = async (
  input: ReleaseInput,
  namespace: string,
  preflight: ReleasePreflight,
): Promise<(result: JobResult) => JobResult> => {
  const keepsPods =
    preflight.kind === 'direct'
      ? !preflight.planned.plan.isFirst && preflight.planned.canaries.length === 0
      : preflight.kind === 'unchanged';
  const noCanaryCause = keepsPods ? await findBypassedCanary(input, namespace) : null;
  return (result) => {
    const { outcome } = result;
    if (noCanaryCause === null || (outcome.kind !== 'unchanged' && outcome.kind !== 'first-release')) return result;
    return { ...result, outcome: { ...outcome, noCanaryCause } };
  };
};

/**
 * Rejects a run with nothing to do if no request reaches stable, as after a rollback that could not end an outage. With
 * `until: verdict`, the deploy command that follows may be the fix.
 */
export const rejectIfUnreachable = async (
  input: ReleaseInput,
  namespace: string,
  outcome: RunOutcome,
): Promise<RunOutcome> => {
  const { spec } = input;
  if (outcome.kind !== 'unchanged' || endsAtVerdict(spec) || spec.workloadAdapter !== undefined) return outcome;
  const read = await readTrafficObjects(input, namespace, { route: spec.route });
  if (read.kind !== 'ok' || read.value === null) return outcome;
  const [path] = listNamedOutages(followTrafficPaths(read.value).map(withUnreadyPodsAsFault), read.value.objects, spec);
  if (path === undefined) return outcome;
  const finding = createFinding('stable-unreachable', {
    ...aboutBrokenPath(path),
    advice: 'This run has nothing to release. Correct that object, or release a version in which it is correct.',
  });
  const findings = downgradeAllowedErrors([finding], spec.clusterOptions.allow);
  return hasErrors(findings) ? rejectWithFindings(findings, outcome.subject) : outcome;
};
