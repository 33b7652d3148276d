// Reads `helm`, `apply`, `followers`, `migrations` and `prune`, and rejects the inputs that conflict with them.

import type { Spec, Until } from '../../base/model/spec.ts';
import type { WholeReleaseSpec } from '../../base/model/whole-release.ts';
import type { InputName } from '../inputs/inputs.ts';
import { type ConfigReader, getValidInput, readTextInput, rejectInputIfSet } from '../reader/fields.ts';
import { readNonDeploymentKind } from '../reader/object-names.ts';
import { splitOnCommasAndLines } from '../text/tree.ts';

const WHOLE_RELEASE_INPUTS = ['helm', 'apply', 'followers', 'migrations'] as const;

const readStringListInput = (reader: ConfigReader, name: InputName): readonly string[] => {
  const tree = getValidInput(reader, name);
  return tree === null ? [] : splitOnCommasAndLines(tree).map(({ text }) => text);
};

/** Returns `followers` as one string. It is split later, because a label selector in it may contain commas. */
const readFollowersInput = (reader: ConfigReader): string | null =>
  getValidInput(reader, 'followers')?.kind === 'list'
    ? readStringListInput(reader, 'followers').join(',')
    : readTextInput(reader, 'followers');

export const readHelmApplyAndRelatedInputs = (
  reader: ConfigReader,
  images: Spec['images'] | null,
): { readonly wholeRelease?: WholeReleaseSpec } => {
  if (WHOLE_RELEASE_INPUTS.every((name) => reader.getInput(name) === null)) return {};
  return {
    wholeRelease: {
      // `helm` is never taken from the config file, because a pull request can change that file and Helm can run other
      // programs.
      helmArguments: reader.getInput('helm')?.source === 'input' ? readTextInput(reader, 'helm') : null,
      applyPaths: readStringListInput(reader, 'apply'),
      images: (images ?? []).map(({ image }) => image),
      followers: readFollowersInput(reader),
      migrations: readStringListInput(reader, 'migrations'),
      pruneSelector: readTextInput(reader, 'prune'),
      ...(reader.getInput('namespace') !== null && { isNamespaceGiven: true }),
    },
  };
};

/** Returns true if a Helm chart or applied manifests define the new version, so that `image` is not needed. */
export const usesHelmOrApply = (reader: ConfigReader): boolean =>
  reader.getInput('helm') !== null || reader.getInput('apply') !== null;

export const rejectPruneWithoutApply = (reader: ConfigReader): void => {
  if (reader.getInput('apply') === null)
    rejectInputIfSet(reader, 'prune', 'This input needs `apply`. Helm removes the objects of a chart by itself');
};

/** Rejects the inputs and workloads that cannot be combined with `helm`, `apply`, `followers` or `migrations`. */
export const rejectConflictsWithMultiResourceRelease = (reader: ConfigReader, until: Until | null): void => {
  const usedInput = WHOLE_RELEASE_INPUTS.find((name) => reader.getInput(name) !== null);
  if (usedInput === undefined) return;
  const rejectCombination = (name: InputName, advice: string): void =>
    rejectInputIfSet(reader, name, `This input cannot be combined with \`${usedInput}\`. ${advice}`);
  if (usedInput === 'helm') rejectCombination('apply', 'Choose one of them');
  if (usesHelmOrApply(reader)) {
    const imageLocation = usedInput === 'helm' ? 'with `--set` in `helm`' : 'in the manifests';
    rejectCombination('image', `Set the image ${imageLocation}`);
    rejectCombination('followers', `\`${usedInput}\` already releases all its workloads`);
  }
  rejectCombination('manifest', 'Use `apply` to release the whole file');
  rejectCombination('canary-deployment', 'Remove it, and the action creates the canary');
  if (until?.kind === 'promotion')
    rejectInputIfSet(
      reader,
      'until',
      `\`until: promotion\` cannot be combined with \`${usedInput}\`. To deploy with another tool, use \`until: verdict\``,
    );
  if (reader.hasExternalController === true || readNonDeploymentKind(reader)?.adapterName !== undefined)
    rejectInputIfSet(reader, usedInput, 'This input needs a Deployment that no other controller releases');
};
