// Keeps a release inside the namespace that the workflow specifies.
import { type Finding, finding } from '../../findings/finding.ts';
import { type Locate, objectText } from './compare.ts';
import type { Planning, Wanted } from './planning.ts';

/**
 * Like `kubectl apply --namespace`, this rejects a manifest object that names another namespace. Objects in a chart are
 * exempt, because Helm honours their namespaces.
 */
export const checkNamespaces = (
  { application, namespace }: Planning,
  desiredRelease: Wanted,
  locate: Locate,
): readonly Finding[] => {
  const isNamespaceGiven = application.spec?.isNamespaceGiven === true || desiredRelease.via === 'helm';
  if (!isNamespaceGiven || desiredRelease.undoes !== undefined) return [];
  const isFromChart = desiredRelease.via === 'helm';
  const migrations = desiredRelease.migrations
    .filter(({ origin }) => !isFromChart || origin === 'file')
    .map(({ object }) => object);
  return [...(isFromChart ? [] : desiredRelease.objects), ...migrations]
    .flatMap((object) => locate(object) ?? [])
    .filter((ref) => ref.namespace !== '' && ref.namespace !== namespace)
    .map((ref) =>
      finding(
        'application-other-namespace',
        objectText(ref),
        `${objectText(ref)} names another namespace than ${namespace}, which this release is for`,
        isFromChart
          ? 'Remove `metadata.namespace` from the Job'
          : 'Remove `metadata.namespace` from the object. To release several namespaces, remove the input `namespace`, and name one in every object',
      ),
    );
};
