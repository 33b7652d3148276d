import { kubeconfigOf } from '../../e2e/harness/shop.ts';
import type { Contender } from './contender.ts';
import { release } from './ours.ts';

/** They are the rival's. */
const NO_STEPS = { weights: '', interval: '', drain: '' };

/** The rival with its own objects and checks as they are, started and followed by the action with its metrics. */
export const withOurJudge = (rival: Contender): Contender => ({
  name: `${rival.name}, our judge beside it`,
  key: `${rival.key}-judged`,
  install: async (context, namespace) => {
    const { host } = await rival.install(context, namespace);
    const shop = { namespace, host, user: '', kubeconfig: await kubeconfigOf(context, namespace, 'release') };
    return { host, release: (version) => release(context, shop, version, NO_STEPS) };
  },
});
