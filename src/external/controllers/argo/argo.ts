// Commands as in argoproj/argo-rollouts 1.9, pkg/kubectl-argo-rollouts/cmd.

import { finding } from '../../../findings/finding.ts';
import { addAt, jsonPatch, type Operation, removeAt, testOf, valueAt } from '../../../kube/objects/json-patch.ts';
import { type KubeObject, objectIn, type Request, refText } from '../../../kube/objects/objects.ts';
import type { ControllerArm, ControllerSnapshot, ExternalController } from '../../../ports/external-controller.ts';
import { fieldsOf, textOf } from '../../../util/shape.ts';
import { ok, problem } from '../../../util/units.ts';
import { deploymentOf, plain } from '../../../workloads/deployment/read/shape.ts';
import { isSet, switched, textAt } from '../shared.ts';
import { runsOf } from './analysis.ts';
import { currentHash, holderOf, isWithinWindow, markFor, replicaSetOf, replicaSetsOf } from './replica-sets.ts';
import { type Dialect, invalidSpec, statusOfRelease, waitsForPerson } from './status.ts';
import { BLUE_GREEN, CANARY, indexOf, isBlueGreen, stepsOf } from './steps.ts';

/** For the revision that was read, and no later one. */
export const statusPatch = ({ ref, object }: ControllerSnapshot, ...operations: readonly Operation[]): Request => ({
  ...jsonPatch(ref, [testOf('/status/currentPodHash', currentHash(object)), ...operations]),
  subresource: 'status',
});

/** Unlike `kubectl argo rollouts promote` it never cuts a timed pause or a running analysis short. */
const resume = (look: ControllerSnapshot): ReturnType<ExternalController['steer']> => {
  const { object } = look;
  if (!waitsForPerson(object))
    return isSet(object, '/spec/paused') ? ok(switched(look, 'paused', false)) : problem('the release is not paused');
  const isInconclusive = textAt(object, '/status/canary/currentStepAnalysisRunStatus/status') === 'Inconclusive';
  const onward = [addAt('/status/controllerPause', false), addAt('/status/currentStepIndex', indexOf(object) + 1)];
  const cleared = statusPatch(look, removeAt('/status/pauseConditions'), ...(isInconclusive ? onward : []));
  return ok([cleared, ...switched(look, 'paused', false)]);
};

const steer =
  (dialect: Dialect): ExternalController['steer'] =>
  (look, command) => {
    const { object } = look;
    if (command === 'resume') return resume(look);
    const stableHash = dialect.stableHash(object);
    // The controller clears `abort` while `promoteFull` is set, and within the rollback window (rollout/canary.go).
    if (isSet(object, '/status/promoteFull') || isWithinWindow(look, stableHash) || stableHash === currentHash(object))
      return problem(
        `${dialect.title} is promoting it, and cannot be stopped; release the earlier image when it has ended`,
      );
    if (command === 'pause') return ok(switched(look, 'paused', true));
    const field = command === 'abort' ? '/status/abort' : '/status/promoteFull';
    return ok([
      ...(isSet(object, field) ? [] : [statusPatch(look, addAt(field, true))]),
      ...switched(look, 'paused', false),
    ]);
  };

const workloadObstacles: ExternalController['obstacles'] = (look) => {
  const kind = textAt(look.object, '/spec/workloadRef/kind');
  if (kind === '') return [];
  if (kind !== 'Deployment')
    return [
      finding(
        'controller-target-kind',
        refText(look.ref),
        `its workloadRef is a ${plain(kind)}, and only a Deployment is followed`,
        'Release it by its own means',
      ),
    ];
  const workload = objectIn(look.seen, holderOf(look));
  if (workload === null || deploymentOf(workload).replicas === 0) return [];
  const message = `the Deployment ${workload.metadata.name} of its workloadRef has pods of its own, which would all get a new image at once`;
  return [
    finding(
      'argo-workload-ref-pods',
      refText(look.ref),
      message,
      'Scale the Deployment to 0, or set `workloadRef.scaleDown`',
    ),
  ];
};

const obstacles =
  (dialect: Dialect): ExternalController['obstacles'] =>
  (look) => {
    const invalid = invalidSpec(look.object);
    if (invalid !== null)
      return [
        finding(
          'argo-invalid-spec',
          refText(look.ref),
          `${dialect.title} refuses it: ${invalid}`,
          'Correct it, and run again',
        ),
      ];
    if (currentHash(look.object) !== '') return workloadObstacles(look);
    return [
      finding(
        'controller-not-ready',
        refText(look.ref),
        `${dialect.title} has not taken Rollout ${look.ref.name} up`,
        'See that its controller runs, and run again',
      ),
    ];
  };

/** Ping and pong swap at each promotion. An ALB prefers them to the fixed pair (rollout/trafficrouting/service_helper.go). */
const servicesOf = (rollout: KubeObject): readonly string[] => {
  const under = (base: string, ...keys: readonly string[]): readonly string[] =>
    keys.map((key) => textAt(rollout, `${base}/${key}`));
  if (isBlueGreen(rollout)) return under(BLUE_GREEN, 'activeService', 'previewService');
  const fixed = under(CANARY, 'stableService', 'canaryService');
  const pingPong = under(`${CANARY}/pingPong`, 'pingService', 'pongService');
  const isAlb = valueAt(rollout, `${CANARY}/trafficRouting/alb`) !== undefined;
  if (pingPong.join('') === '' || (!isAlb && fixed.join('') !== '')) return fixed;
  return textAt(rollout, '/status/canary/stablePingPong') === 'ping' ? pingPong : pingPong.toReversed();
};

const armOf = (look: ControllerSnapshot, hash: string, service = ''): ControllerArm => ({
  owner: replicaSetOf(look, hash),
  deployment: look.ref.name,
  service: service || null,
});

const GATEWAY_API = 'plugins/argoproj-labs~1gatewayAPI';

const ROUTES: readonly string[] = [
  ...['httpRoute', 'httpRoutes', 'grpcRoute', 'grpcRoutes'].map((key) => `${GATEWAY_API}/${key}`),
  'istio/virtualService',
  'istio/virtualServices',
  'nginx/stableIngress',
  'nginx/stableIngresses',
  'alb/ingress',
  'alb/ingresses',
  'traefik/weightedTraefikServiceName',
  'apisix/route',
];

/** A field has a name or an object with one; of a list, the first counts. */
const routeOf = (rollout: KubeObject): string | undefined =>
  ROUTES.flatMap((path) => valueAt(rollout, `${CANARY}/trafficRouting/${path}`) ?? [])
    .map((route) => textOf(route) ?? textOf(fieldsOf(route)['name']) ?? '')
    .find((name) => name !== '');

export const rolloutEngine = (dialect: Dialect): ExternalController => ({
  title: dialect.title,
  kind: { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', plural: 'rollouts' },
  permissions: [
    {
      group: 'argoproj.io',
      resource: 'rollouts',
      verbs: ['get', 'list', 'patch'],
      why: 'start, follow and pause the release',
    },
    { group: 'argoproj.io', resource: 'rollouts/status', verbs: ['patch'], why: 'resume, promote and abort it' },
    { group: 'argoproj.io', resource: 'analysisruns', verbs: [], optional: ['list'], why: 'show its measurements' },
    { group: 'apps', resource: 'replicasets', verbs: ['list'], why: 'tell which revision a status speaks of' },
  ],
  returnsToStable: true,
  startsWhilePromoting: true,
  owns: () => true,
  holder: holderOf,
  reads: replicaSetsOf,
  details: (look) => [runsOf(look)],
  obstacles: obstacles(dialect),
  steps: ({ object }) => stepsOf(object),
  paceMs: () => 5_000,
  arms: (look) => ({
    stable: armOf(look, dialect.stableHash(look.object), servicesOf(look.object)[0]),
    canary: armOf(look, currentHash(look.object), servicesOf(look.object)[1]),
  }),
  route: ({ ref, object }) => routeOf(object) ?? ref.name,
  // A version that is stable already has nothing left to replace.
  baseline: ({ object }) => ({
    replaces: dialect.stableHash(object) === currentHash(object) ? '' : dialect.stableHash(object),
  }),
  markFor: (look, images, id) => markFor(look, dialect.stableHash(look.object), images, id),
  read: (look, revision) => statusOfRelease(look, revision, dialect),
  steer: steer(dialect),
  undo: (look, command) => (command === 'pause' ? switched(look, 'paused', false) : []),
});

export const argo: ExternalController = rolloutEngine({
  title: 'Argo Rollouts',
  stableHash: (rollout) => textAt(rollout, '/status/stableRS'),
  isSettled: (rollout) => valueAt(rollout, '/status/phase') === 'Healthy',
});
