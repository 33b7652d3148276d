import { issueAccountKubeconfig } from '../../e2e/harness/shop.ts';
import { releaseWithAction } from './action.ts';
import type { Contender } from './contender.ts';

/** The step inputs are cleared, because Flagger or Argo Rollouts controls the steps. */
const NO_STEP_INPUTS = { weights: '', interval: '', drain: '' };

/**
 * Wraps Flagger or Argo Rollouts so that the action starts each release and analyses it too. The controller's own
 * objects and checks stay unchanged.
 */
export const withActionAnalysis = (rival: Contender): Contender => ({
  name: `${rival.name}, with Canary Rollout's analysis`,
  key: `${rival.key}-judged`,
  install: async (context, namespace) => {
    const { host } = await rival.install(context, namespace);
    const shop = { namespace, host, user: '', kubeconfig: await issueAccountKubeconfig(context, namespace, 'release') };
    return { host, release: (version) => releaseWithAction(context, shop, version, NO_STEP_INPUTS) };
  },
});
