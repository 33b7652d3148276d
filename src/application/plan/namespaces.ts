// Keeps a release inside the namespace that the workflow gives it.
import { type Finding, finding } from '../../findings/finding.ts';
import { type Locate, objectText } from './compare.ts';
import type { Planning, Wanted } from './planning.ts';

/** As `kubectl apply --namespace` does, this refuses a file's object that names another namespace. Helm honours those of a chart. */
export const checkNamespaces = (
  { application, namespace }: Planning,
  wanted: Wanted,
  locate: Locate,
): readonly Finding[] => {
  const isGiven = application.spec?.isNamespaceGiven === true || wanted.via === 'helm';
  if (!isGiven || wanted.undoes !== undefined) return [];
  const isFromChart = wanted.via === 'helm';
  const migrations = wanted.migrations
    .filter(({ origin }) => !isFromChart || origin === 'file')
    .map(({ object }) => object);
  return [...(isFromChart ? [] : wanted.objects), ...migrations]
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
