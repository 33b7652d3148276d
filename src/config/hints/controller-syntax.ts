// Detects the syntax of Flagger and Argo Rollouts in `metrics` and `steps`, to report one error instead of one for each
// key. Sources: https://docs.flagger.app/usage/metrics, https://argo-rollouts.readthedocs.io/en/stable/features/analysis/

import type { Tree } from '../text/tree.ts';

export const CONTROLLER_SYNTAX_MESSAGE =
  'This is the syntax of Flagger or Argo Rollouts. Convert the whole Canary or Rollout with the `migrate` command';

/** No entry of `metrics` or `steps` has one of these keys. */
const CONTROLLER_KEYS = [
  ...['thresholdRange', 'templateRef', 'threshold', 'stepWeight', 'stepWeights'],
  ...['provider', 'successCondition', 'failureCondition', 'setWeight', 'pause'],
];

const CONTROLLER_API_VERSION = /^[\s-]*apiVersion: *["']?(?:flagger\.app|argoproj\.io)\//m;

/** Returns true if the YAML text has a resource of Flagger or Argo Rollouts. It may have several documents. */
export const hasControllerResource = (text: string): boolean => CONTROLLER_API_VERSION.test(text);

/** Finds the first map, at any depth, with a key that only Flagger or Argo Rollouts has. */
export const findControllerSyntax = (tree: Tree): Tree | undefined => {
  if (tree.kind === 'scalar') return undefined;
  if (tree.kind === 'map' && tree.entries.some(({ key }) => CONTROLLER_KEYS.includes(key))) return tree;
  const children = tree.kind === 'list' ? tree.items : tree.entries.map(({ value }) => value);
  return children.map(findControllerSyntax).find((node) => node !== undefined);
};
