// Determines the objects that a release should leave in the cluster. They come from a Helm chart, from manifests, from
// the workloads in the `followers` input or, for a rollback, from the previous release.

import { createFinding, type ReportFinding } from '../../../base/findings/finding.ts';
import { getObjectAnnotation, type KubeObject, readLastAppliedConfig } from '../../../base/kube/objects.ts';
import { endsAtVerdict } from '../../../base/model/until-verdict.ts';
import { ok, problem } from '../../../base/util/units.ts';
import { CREATED_BY_ANNOTATION, simulateKubectlApply } from '../objects/apply.ts';
import {
  isHookForLaterEvent,
  isInstallHookOfEverySync,
  isLeftByFailedCanary,
  simulateDeployByOtherTool,
} from '../objects/other-tool.ts';
import { readRecordToUndo } from '../objects/record.ts';
import type { ResultOrFindings } from '../source/manifests.ts';
import { buildRollbackFromRecord } from './apply-rollback.ts';
import { readDesiredHelmRelease } from './chart.ts';
import { buildImageUpdateForOtherWorkloads } from './followers.ts';
import { wasReleasedOutsideHelm } from './helm-rollback.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';
import { buildReleasedApartFinding } from './rollback.ts';

const isFromUnpromotedRelease = (live: KubeObject): boolean =>
  getObjectAnnotation(readLastAppliedConfig(live), CREATED_BY_ANNOTATION) !== undefined;

/**
 * Loads the objects that the release should leave in the cluster. Returns null for an ordinary rollback that affects
 * only stable.
 */
export const loadDesiredRelease = async (
  planning: PlanningContext,
  report: ReportFinding,
): Promise<ResultOrFindings<DesiredRelease | null>> => {
  const { wholeRelease, spec, namespace, stable } = planning;
  const helm = wholeRelease.getHelmClient(namespace);
  if (helm !== null && !helm.ok) return helm;
  const isRollback = spec.command === 'rollback';
  if (helm !== null && !(isRollback && (await wasReleasedOutsideHelm(planning, helm.value))))
    return readDesiredHelmRelease(planning, helm.value, report);
  if (isRollback) {
    const record = readRecordToUndo(stable);
    if (record === null || (record.via === 'helm' && helm !== null))
      return spec.groupDeployments === undefined ? ok(null) : problem([buildReleasedApartFinding([spec.deployment])]);
    if (record.via !== 'helm') return buildRollbackFromRecord(planning, record, report);
    const release = getObjectAnnotation(stable, 'meta.helm.sh/release-name') ?? 'RELEASE';
    const message = 'Helm made the last release, and `helm` is not set';
    const advice = `Set \`helm\` to \`upgrade ${release}\``;
    return problem([createFinding('rollback-needs-helm', { where: 'helm', message, advice })]);
  }
  const source = await wholeRelease.loadSource(namespace);
  if (!source.ok) return source;
  if (!spec.wholeRelease?.applyPaths.length) return buildImageUpdateForOtherWorkloads(planning, source.value);
  if (endsAtVerdict(spec)) {
    const objects = source.value.objects.filter(
      (object) => !isHookForLaterEvent(object) || isInstallHookOfEverySync(object, stable),
    );
    const migrations = source.value.migrations.map((job) =>
      job.annotation?.when === 'before' && isInstallHookOfEverySync(job.object, stable)
        ? { ...job, annotation: { ...job.annotation, runsOnReleases: 'all' as const } }
        : job,
    );
    return ok({
      ...source.value,
      objects,
      migrations,
      via: 'apply',
      merge: simulateDeployByOtherTool,
      isLeftOver: isLeftByFailedCanary,
    });
  }
  return ok({ ...source.value, via: 'apply', merge: simulateKubectlApply, isLeftOver: isFromUnpromotedRelease });
};
