import type { Finding } from '../../findings/finding.ts';
import type { ObjectRef } from '../../kube/objects/objects.ts';
import { routeFinding } from './findings.ts';

/** `what` chooses a pod for each user, and the weights choose the Service before that. */
export const stickyFinding = (route: { readonly ref: ObjectRef }, what: string): Finding =>
  routeFinding(
    'route-pod-affinity',
    route,
    `: ${what} holds a user on a pod of one Service; while the traffic is split, the weights choose the Service anew for each request`,
    'What a session needs has to be there for both versions.',
  );
