// Commands as in argoproj/argo-rollouts 1.9, pkg/kubectl-argo-rollouts/cmd.

import { finding } from '../../../findings/finding.ts';
import { addAt, jsonPatch, type Operation, removeAt, testOf, valueAt } from '../../../kube/objects/json-patch.ts';
import { type KubeObject, objectIn, type Request, refText } from '../../../kube/objects/objects.ts';
import type { ControllerArm, ControllerSnapshot, ExternalController } from '../../../ports/external-controller.ts';
import { fieldsOf, textOf } from '../../../util/shape.ts';
import { ok, problem } from '../../../util/units.ts';
import { deploymentOf, plain } from '../../../workloads/deployment/read/shape.ts';
import { isSet, switched, textAt } from '../shared.ts';
import {
  BLUE_GREEN,
  CANARY,
  currentHash,
  type Dialect,
  holderOf,
  indexOf,
  invalidSpec,
  isBlueGreen,
  isWithinWindow,
  markFor,
  replicaSetOf,
  replicaSetsOf,
  runsOf,
  statusOfRelease,
  stepsOf,
  waitsForPerson,
} from './status.ts';

/** For the revision that was read, and no later one. */
export const statusPatch = ({ ref, object }: ControllerSnapshot, ...operations: readonly Operation[]): Request => ({
  ...jsonPatch(ref, [testOf('/status/currentPodHash', currentHash(object)), ...operations]),
  subresource: 'status',
});

/** Unlike `kubectl argo rollouts promote` it never cuts a timed pause or a running analysis short. */
const resume = (snapshot: ControllerSnapshot): ReturnType<ExternalController['steer']> => {
  const { object } = snapshot;
  if (!waitsForPerson(object))
    return isSet(object, '/spec/paused')
      ? ok(switched(snapshot, 'paused', false))
      : problem('the release is not paused');
  const isInconclusive = textAt(object, '/status/canary/currentStepAnalysisRunStatus/status') === 'Inconclusive';
  const onward = [addAt('/status/controllerPause', false), addAt('/status/currentStepIndex', indexOf(object) + 1)];
  const cleared = statusPatch(snapshot, removeAt('/status/pauseConditions'), ...(isInconclusive ? onward : []));
  return ok([cleared, ...switched(snapshot, 'paused', false)]);
};

const steer =
  (dialect: Dialect): ExternalController['steer'] =>
  (snapshot, command) => {
    const { object } = snapshot;
    if (command === 'resume') return resume(snapshot);
    const stableHash = dialect.stableHash(object);
    // The controller clears `abort` while `promoteFull` is set, and within the rollback window (rollout/canary.go).
    if (
      isSet(object, '/status/promoteFull') ||
      isWithinWindow(snapshot, stableHash) ||
      stableHash === currentHash(object)
    )
      return problem(
        `${dialect.title} is already promoting it and cannot be stopped. When it has finished, release the previous image`,
      );
    if (command === 'pause') return ok(switched(snapshot, 'paused', true));
    const field = command === 'abort' ? '/status/abort' : '/status/promoteFull';
    return ok([
      ...(isSet(object, field) ? [] : [statusPatch(snapshot, addAt(field, true))]),
      ...switched(snapshot, 'paused', false),
    ]);
  };

const workloadObstacles: ExternalController['obstacles'] = (snapshot) => {
  const kind = textAt(snapshot.object, '/spec/workloadRef/kind');
  if (kind === '') return [];
  if (kind !== 'Deployment')
    return [
      finding(
        'controller-target-kind',
        refText(snapshot.ref),
        `Its \`workloadRef\` is a ${plain(kind)}, but only a Deployment is supported`,
        'Release it without this action',
      ),
    ];
  const workload = objectIn(snapshot.seen, holderOf(snapshot));
  if (workload === null || deploymentOf(workload).replicas === 0) return [];
  const message = `Deployment ${workload.metadata.name} in its \`workloadRef\` still has pods, which would all get the new image at once`;
  return [
    finding(
      'argo-workload-ref-pods',
      refText(snapshot.ref),
      message,
      'Scale the Deployment to 0, or set `workloadRef.scaleDown`',
    ),
  ];
};

const obstacles =
  (dialect: Dialect): ExternalController['obstacles'] =>
  (snapshot) => {
    const invalid = invalidSpec(snapshot.object);
    if (invalid !== null)
      return [
        finding(
          'argo-invalid-spec',
          refText(snapshot.ref),
          `${dialect.title} reports an invalid spec: ${invalid}`,
          'Fix the Rollout, then re-run the job',
        ),
      ];
    if (currentHash(snapshot.object) !== '') return workloadObstacles(snapshot);
    return [
      finding(
        'controller-not-ready',
        refText(snapshot.ref),
        `${dialect.title} has not reconciled Rollout ${snapshot.ref.name} yet`,
        'Check that the controller is running, then re-run the job',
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

const armOf = (snapshot: ControllerSnapshot, hash: string, service = ''): ControllerArm => ({
  owner: replicaSetOf(snapshot, hash),
  deployment: snapshot.ref.name,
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

export const rolloutController = (dialect: Dialect): ExternalController => ({
  title: dialect.title,
  kind: { apiVersion: 'argoproj.io/v1alpha1', kind: 'Rollout', plural: 'rollouts' },
  permissions: [
    {
      group: 'argoproj.io',
      resource: 'rollouts',
      verbs: ['get', 'list', 'patch'],
      why: 'start, follow and pause the release',
    },
    {
      group: 'argoproj.io',
      resource: 'rollouts/status',
      verbs: ['patch'],
      why: 'resume, promote and abort the release',
    },
    {
      group: 'argoproj.io',
      resource: 'analysisruns',
      verbs: [],
      optional: ['list'],
      why: 'show analysis measurements',
    },
    { group: 'apps', resource: 'replicasets', verbs: ['list'], why: "match the Rollout's status to a revision" },
  ],
  returnsToStable: true,
  startsWhilePromoting: true,
  owns: () => true,
  holder: holderOf,
  reads: replicaSetsOf,
  details: (snapshot) => [runsOf(snapshot)],
  obstacles: obstacles(dialect),
  steps: ({ object }) => stepsOf(object),
  paceMs: () => 5_000,
  arms: (snapshot) => ({
    stable: armOf(snapshot, dialect.stableHash(snapshot.object), servicesOf(snapshot.object)[0]),
    canary: armOf(snapshot, currentHash(snapshot.object), servicesOf(snapshot.object)[1]),
  }),
  route: ({ ref, object }) => routeOf(object) ?? ref.name,
  // A version that is stable already has nothing left to replace.
  baseline: ({ object }) => ({
    replaces: dialect.stableHash(object) === currentHash(object) ? '' : dialect.stableHash(object),
  }),
  markFor: (snapshot, images, id) => markFor(snapshot, dialect.stableHash(snapshot.object), images, id),
  read: (snapshot, revision) => statusOfRelease(snapshot, revision, dialect),
  steer: steer(dialect),
  undo: (snapshot, command) => (command === 'pause' ? switched(snapshot, 'paused', false) : []),
});

export const argo: ExternalController = rolloutController({
  title: 'Argo Rollouts',
  stableHash: (rollout) => textAt(rollout, '/status/stableRS'),
  isSettled: (rollout) => valueAt(rollout, '/status/phase') === 'Healthy',
});
