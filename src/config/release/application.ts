// Reads `helm`, `apply`, `followers`, `migrations` and `prune`, and refuses the inputs that conflict with them.
import type { ApplicationSpec } from '../../rollout/model/application.ts';
import type { Spec } from '../../rollout/model/spec.ts';
import { type Reading, releasedKind, soundOf, textOf } from '../text/fields.ts';
import { piecesOf } from '../text/tree.ts';

const INPUTS = ['helm', 'apply', 'followers', 'migrations'] as const;

const listOf = (reading: Reading, name: string): readonly string[] => {
  const tree = soundOf(reading, name);
  return tree === null ? [] : piecesOf(tree).map(({ text }) => text);
};

/** A selector has commas of its own, so the entries are split later. */
const followersOf = (reading: Reading): string | null =>
  soundOf(reading, 'followers')?.kind === 'list'
    ? listOf(reading, 'followers').join(',')
    : textOf(reading, 'followers');

export const readApplication = (
  reading: Reading,
  images: Spec['images'] | null,
): { readonly application?: ApplicationSpec } =>
  INPUTS.every((name) => reading.given(name) === null)
    ? {}
    : {
        application: {
          // A pull request can change the config file, and Helm can start other programs.
          helm: reading.given('helm')?.source === 'input' ? textOf(reading, 'helm') : null,
          apply: listOf(reading, 'apply'),
          images: (images ?? []).map(({ image }) => image),
          followers: followersOf(reading),
          migrations: listOf(reading, 'migrations'),
          prune: textOf(reading, 'prune'),
          ...(reading.given('namespace') !== null && { isNamespaceGiven: true }),
        },
      };

/** The chart or the manifests hold the new version. */
export const hasOwnVersion = (reading: Reading): boolean =>
  reading.given('helm') !== null || reading.given('apply') !== null;

export const reportApplicationConflicts = (reading: Reading, { until }: Spec['conduct']): void => {
  const refuse = (name: string, message: string): void => {
    const given = reading.given(name);
    if (given !== null) reading.report(given.tree.place, message);
  };
  if (reading.given('apply') === null)
    refuse('prune', 'This input needs `apply`. Helm removes the objects of a chart by itself');
  const used = INPUTS.find((name) => reading.given(name) !== null);
  if (used === undefined) return;
  const conflict = (name: string, advice: string): void =>
    refuse(name, `This input cannot be combined with \`${used}\`. ${advice}`);
  if (used === 'helm') conflict('apply', 'Choose one of them');
  if (hasOwnVersion(reading)) {
    const where = used === 'helm' ? 'with `--set` in `helm`' : 'in the manifests';
    conflict('image', `Set the image ${where}`);
    conflict('followers', `\`${used}\` already releases all its workloads`);
  }
  conflict('manifest', 'Use `apply` to release the whole file');
  conflict('canary-deployment', 'Remove it, and the action creates the canary');
  if (until?.kind === 'promotion')
    refuse('until', `\`until: promotion\` cannot be combined with \`${used}\`. Use a weight`);
  if (reading.follows === true || releasedKind(reading)?.workload !== undefined)
    refuse(used, 'This input needs a Deployment that no other controller releases');
};
