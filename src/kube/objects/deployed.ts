import type { Target } from '../../rollout/model/plan.ts';

type Named = Pick<Target, 'deployment' | 'canaryDeployment' | 'succeeds'>;

/** `Deployment checkout`: what users deploy, by what they call it. */
export const stableText = ({ deployment, succeeds }: Named): string =>
  `${succeeds?.title ?? 'Deployment'} ${deployment}`;

/** `Deployment checkout-canary`: what runs the canary's pods. */
export const canaryText = ({ canaryDeployment, succeeds }: Named): string =>
  `${succeeds === undefined ? 'Deployment' : 'version'} ${canaryDeployment}`;

/** `starting the Deployment checkout-canary with app:2.0`. */
export const startingText = (target: Named & Pick<Target, 'pair' | 'images'>): string => {
  const images = target.images.map(({ image }) => image).join(', ');
  if (target.succeeds !== undefined) return `deploying ${images} as ${canaryText(target)}`;
  const [verb, word] = target.pair === null ? ['starting', 'with'] : ['setting', 'to'];
  return `${verb} the ${canaryText(target)} ${word} ${images}`;
};
