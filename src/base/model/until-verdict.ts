// With `until: verdict`, a rollout only tests the new version. Another tool deploys it afterwards.

import type { RolloutPolicy } from './spec.ts';

/** True for the spec or the plan of a rollout that ends after its last step, and never updates stable. */
export const endsAtVerdict = ({ policy }: { readonly policy: Pick<RolloutPolicy, 'until'> }): boolean =>
  policy.until?.kind === 'verdict';

/** True while traffic returns to the unchanged stable and the canary is removed, whether it has failed or passed. */
export const isWithdrawingCanary = ({ phase }: { readonly phase: string }): boolean =>
  phase === 'rolling-back' || phase === 'passing';
