// The differences between the three kinds of workload. The canary is a Deployment that the rollout creates, a
// Deployment that the user provides, or a revision, as in Knative. Some code also tests `target.existingCanary` or
// `target.revisions` directly.
import type { Target } from './target.ts';

export interface WorkloadKind {
  /**
   * The source of the canary's pods: a Deployment that the rollout creates, the user's own Deployment, or a revision of
   * the workload.
   */
  readonly canarySource: 'created' | 'borrowed' | 'revision';
  /**
   * True if stable is a Deployment that is updated to the new version and gets the traffic back. Otherwise the canary
   * becomes the next stable.
   */
  readonly updatesStable: boolean;
  /** The noun that messages use for the canary's workload, such as `Deployment`. */
  readonly canaryNoun: string;
  /** Builds the log line for starting the canary, such as `Creating canary Deployment checkout-canary with app:2.0`. */
  readonly describeStart: (canary: string, images: string) => string;
}

const WORKLOAD_KINDS = {
  deployment: {
    canarySource: 'created',
    updatesStable: true,
    canaryNoun: 'Deployment',
    describeStart: (canary, images) => `Creating canary ${canary} with ${images}`,
  },
  pair: {
    canarySource: 'borrowed',
    updatesStable: true,
    canaryNoun: 'Deployment',
    describeStart: (canary, images) => `Updating canary ${canary} to ${images}`,
  },
  knative: {
    canarySource: 'revision',
    updatesStable: false,
    canaryNoun: 'version',
    describeStart: (canary, images) => `Deploying ${images} as ${canary}`,
  },
} satisfies Record<string, WorkloadKind>;

type WorkloadKindFields = Pick<Target, 'existingCanary' | 'revisions'>;

export const getWorkloadKind = ({ existingCanary, revisions }: WorkloadKindFields): WorkloadKind => {
  if (revisions !== undefined) return WORKLOAD_KINDS.knative;
  return existingCanary === null ? WORKLOAD_KINDS.deployment : WORKLOAD_KINDS.pair;
};

type WorkloadNames = WorkloadKindFields & Pick<Target, 'deployment' | 'canaryDeployment'>;

/** Names the stable workload for messages, as in `Deployment checkout`. */
export const describeStableWorkload = ({ deployment, revisions }: WorkloadNames): string =>
  `${revisions?.title ?? 'Deployment'} ${deployment}`;

/** Names the canary's workload for messages, as in `Deployment checkout-canary`. */
export const describeCanaryWorkload = (target: WorkloadNames): string =>
  `${getWorkloadKind(target).canaryNoun} ${target.canaryDeployment}`;

export const describeCanaryStart = (target: WorkloadNames & Pick<Target, 'images'>): string =>
  getWorkloadKind(target).describeStart(
    describeCanaryWorkload(target),
    target.images.map(({ image }) => image).join(', '),
  );
