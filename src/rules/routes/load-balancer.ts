import type { Finding } from '../../findings/finding.ts';
import { finding } from '../../findings/finding.ts';
import { asKind } from '../../kube/objects/built-in.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { AUTONEG } from '../../kube/objects/tracking.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { warningRow } from '../policies/mismatch.ts';

export const LOAD_BALANCER_ROW = warningRow(
  "the route's Service is of the type LoadBalancer, or autoneg gives it to a balancer",
  'warns: who calls its own address stays on stable until promotion',
);

const ownAddress = (service: KubeObject): string | null => {
  if (asKind('Service', service).spec?.type === 'LoadBalancer') return 'is of the type LoadBalancer';
  const isGiven = Object.keys(service.metadata.annotations ?? {}).some((key) =>
    AUTONEG.some((one) => key.startsWith(one)),
  );
  return isGiven ? 'is given to a balancer of Google by autoneg' : null;
};

/** The Service that the route leads to has an address of its own, whose callers no weight reaches. */
export const ofLoadBalancer = (target: Target, services: readonly KubeObject[]): readonly Finding[] =>
  services
    .filter(({ metadata }) => target.canaryService !== null && metadata.name === target.service)
    .filter((service) => ownAddress(service) !== null)
    .map((service) =>
      finding(
        'bypass-load-balancer',
        `Service ${target.namespace}/${service.metadata.name}`,
        `Service ${service.metadata.name} ${ownAddress(service)}: who calls its own address comes past the route, and stays on stable until promotion`,
        'Send these users by the route, or split by the number of pods: `route: replicas`.',
      ),
    );
