// Keeps a release inside the namespace that the workflow specifies.
import type { ReportFinding } from '../../../base/findings/finding.ts';
import { formatObjectName, type ObjectLocator } from './compare.ts';
import type { DesiredRelease, PlanningContext } from './planning.ts';

/**
 * Like `kubectl apply --namespace`, this rejects a manifest object that names another namespace. Objects in a chart are
 * exempt, because Helm honours their namespaces.
 */
export const checkObjectNamespaces = (
  { wholeRelease, namespace }: PlanningContext,
  desiredRelease: DesiredRelease,
  locate: ObjectLocator,
  report: ReportFinding,
): void => {
  const isNamespaceGiven = wholeRelease.spec?.isNamespaceGiven === true || desiredRelease.via === 'helm';
  if (!isNamespaceGiven || desiredRelease.undoneDigest !== undefined) return;
  const isFromChart = desiredRelease.via === 'helm';
  const migrations = desiredRelease.migrations
    .filter(({ origin }) => !isFromChart || origin === 'file')
    .map(({ object }) => object);
  const checkedObjects = isFromChart ? migrations : [...desiredRelease.objects, ...migrations];
  for (const ref of checkedObjects.map(locate)) {
    if (ref === null || ref.namespace === '' || ref.namespace === namespace) continue;
    const where = formatObjectName(ref);
    const message = `${where} names another namespace than ${namespace}, which this release is for`;
    const advice = isFromChart
      ? 'Remove `metadata.namespace` from the Job'
      : 'Remove `metadata.namespace` from the object. To release several namespaces, remove the input `namespace`, and name one in every object';
    report('application-other-namespace', { where, message, advice });
  }
};
