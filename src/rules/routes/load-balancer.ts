import type { Finding } from '../../findings/finding.ts';
import { finding } from '../../findings/finding.ts';
import type { KubeObject } from '../../kube/objects/objects.ts';
import { AUTONEG } from '../../kube/objects/tracking.ts';
import type { CheckRow } from '../../ports/rule.ts';
import type { Target } from '../../rollout/model/plan.ts';
import { fieldsOf } from '../../util/shape.ts';

export const LOAD_BALANCER_ROW: CheckRow = {
  found: "the route's Service is of the type LoadBalancer, or autoneg gives it to a balancer",
  handling: 'warns: who calls its own address stays on stable until promotion',
  code: null,
  override: null,
};

const ownAddress = ({ spec, metadata }: KubeObject): string | null => {
  if (fieldsOf(spec)['type'] === 'LoadBalancer') return 'is of the type LoadBalancer';
  const isGiven = Object.keys(metadata.annotations ?? {}).some((key) => AUTONEG.some((one) => key.startsWith(one)));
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
