// What differs between the kinds of workload. Code outside a kind's adapter asks this table, and does not test for the kind.
import type { Target } from './plan.ts';

export interface WorkloadKind {
  /** Who provides the canary's pods: a Deployment that the rollout creates, the user's own, or a revision of the workload. */
  readonly canary: 'created' | 'borrowed' | 'revision';
  /** Stable is a Deployment that gets the new version, and the traffic returns to it. Otherwise the canary is the next stable. */
  readonly updatesStable: boolean;
  /** What runs the canary's pods, for messages. */
  readonly canaryNoun: string;
  /** `starting the Deployment checkout-canary with app:2.0`. */
  readonly starting: (canary: string, images: string) => string;
}

const KINDS = {
  deployment: {
    canary: 'created',
    updatesStable: true,
    canaryNoun: 'Deployment',
    starting: (canary, images) => `Creating canary ${canary} with ${images}`,
  },
  pair: {
    canary: 'borrowed',
    updatesStable: true,
    canaryNoun: 'Deployment',
    starting: (canary, images) => `Updating canary ${canary} to ${images}`,
  },
  knative: {
    canary: 'revision',
    updatesStable: false,
    canaryNoun: 'version',
    starting: (canary, images) => `Deploying ${images} as ${canary}`,
  },
} satisfies Record<string, WorkloadKind>;

type Kinded = Pick<Target, 'pair' | 'succeeds'>;

export const kindOf = ({ pair, succeeds }: Kinded): WorkloadKind =>
  succeeds !== undefined ? KINDS.knative : pair !== null ? KINDS.pair : KINDS.deployment;

type Named = Kinded & Pick<Target, 'deployment' | 'canaryDeployment'>;

/** `Deployment checkout`: what users deploy, by what they call it. */
export const stableText = ({ deployment, succeeds }: Named): string =>
  `${succeeds?.title ?? 'Deployment'} ${deployment}`;

/** `Deployment checkout-canary`. */
export const canaryText = (target: Named): string => `${kindOf(target).canaryNoun} ${target.canaryDeployment}`;

export const startingText = (target: Named & Pick<Target, 'images'>): string =>
  kindOf(target).starting(canaryText(target), target.images.map(({ image }) => image).join(', '));
