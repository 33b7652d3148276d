// Finds the changes to the Services of a Deployment that gets a canary, and reports those that would lose requests.

import type { ReportFinding } from '../../../base/findings/finding.ts';
import type { KubeObject } from '../../../base/kube/objects.ts';
import type { ObjectRef } from '../../../base/kube/refs.ts';
import { getWorkloadPodSpec, serviceSelectsWorkload } from '../../../base/kube/workloads.ts';
import type { Plan } from '../../../base/model/plan.ts';
import type { PortChange } from '../../../base/model/service-ports.ts';
import { isSameServicePort, listTargetPortMoves, servicePortSchema } from '../../../base/model/service-ports.ts';
import { isStableUpdatedUnderTraffic } from '../../../base/model/serving.ts';
import type { Target } from '../../../base/model/target.ts';
import { endsAtVerdict } from '../../../base/model/until-verdict.ts';
import type { PlannedWholeRelease } from '../../../base/model/whole-release.ts';
import { asRecord, asRecordArray, toCanonicalJson } from '../../../base/util/shape.ts';
import type { PlannedObject } from './compare.ts';
import type { PlannedCanary, WholeReleasePlan } from './release-plan.ts';

const readServicePorts = (service: KubeObject): PortChange['before'] =>
  servicePortSchema.array().safeParse(asRecord(service['spec'])['ports']).data ?? [];

const isCoreService = ({ apiVersion, kind }: ObjectRef): boolean => apiVersion === 'v1' && kind === 'Service';

export const listPortChanges = (items: readonly PlannedObject[], stable: KubeObject): readonly PortChange[] =>
  items.flatMap(({ ref, live, afterRelease }) => {
    if (!isCoreService(ref) || ref.namespace !== stable.metadata.namespace) return [];
    if (live === null || !serviceSelectsWorkload(live, stable)) return [];
    const [before, after] = [readServicePorts(live), readServicePorts(afterRelease)];
    return toCanonicalJson(before) === toCanonicalJson(after) ? [] : [{ service: ref.name, before, after }];
  });

export const listRemovedServicePorts = ({ before, after }: PortChange): readonly number[] =>
  before.filter((port) => !after.some((other) => isSameServicePort(port, other))).map(({ port }) => port);

const isServiceDeleted = ({ changes }: PlannedWholeRelease, { namespace, service }: Target): boolean =>
  changes.some(
    ({ ref, action }) =>
      action === 'delete' && isCoreService(ref) && ref.namespace === namespace && ref.name === service,
  );

/** True if the release removes the Service or a port to which the route sends today. */
export const removesRouteBackend = ({ plan, items }: WholeReleasePlan, target: Target, stable: KubeObject): boolean =>
  isServiceDeleted(plan, target) ||
  listPortChanges(items, stable).some(
    (change) => change.service === target.service && listRemovedServicePorts(change).length > 0,
  );

const resolveContainerPort = (workload: KubeObject | null, port: string): string | undefined => {
  if (/^\d+$/.test(port)) return port;
  const ports = asRecordArray(getWorkloadPodSpec(workload)['containers']).flatMap(({ ports }) => asRecordArray(ports));
  return ports.find(({ name }) => name === port)?.['containerPort']?.toString();
};

const NAMED_PORT_ADVICE =
  'Use two releases. First give the container port a name, and set `targetPort` to that name. Then change its number';

const checkTargetPortMoves = (
  change: PortChange,
  { stable, stableAfterRelease }: PlannedCanary,
  plan: Plan,
  report: ReportFinding,
): void => {
  // A switch between a port's number and its name moves nothing.
  const moves = listTargetPortMoves(change).filter(({ from, to }) =>
    [stable, stableAfterRelease ?? stable].some(
      (workload) => resolveContainerPort(workload, from) !== resolveContainerPort(workload, to),
    ),
  );
  if (moves.length === 0) return;
  const { service, selectors } = plan.target;
  const where = `Service ${change.service}`;
  const state = `${where} moves its target port ${moves.map(({ from, to }) => `from ${from} to ${to}`).join(', ')}`;
  if (change.service === service && (isStableUpdatedUnderTraffic(plan) || selectors !== undefined)) {
    const message = `${state}. It must reach both versions during this rollout, and can send to only one port`;
    report('target-port-shared', { where, message, advice: NAMED_PORT_ADVICE, allow: `Service/${service}` });
  } else {
    const clients = endsAtVerdict(plan) ? 'All clients' : 'Clients that bypass the route';
    const message = `${state}. ${clients} lose requests while stable's pods are replaced`;
    report('target-port-moves', { where, message, advice: NAMED_PORT_ADVICE });
  }
};

export const checkServiceChanges = (
  releasePlan: WholeReleasePlan,
  canary: PlannedCanary,
  plan: Plan,
  report: ReportFinding,
): void => {
  for (const change of listPortChanges(releasePlan.items, canary.stable))
    checkTargetPortMoves(change, canary, plan, report);
  if (!removesRouteBackend(releasePlan, plan.target, canary.stable)) return;
  const where = `Service ${plan.target.service}`;
  const subject = isServiceDeleted(releasePlan.plan, plan.target) ? where : `a port of ${where}`;
  const message = `The release removes ${subject}. Requests to it fail until their route or client has switched`;
  const advice =
    'To lose none, use two releases. First add the new Service or port and switch to it. Then remove the old one';
  report('service-address-removed', { where, message, advice });
};
