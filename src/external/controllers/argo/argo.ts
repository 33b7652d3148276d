// The adapter for Argo Rollouts. Its commands mirror argoproj/argo-rollouts 1.9, pkg/kubectl-argo-rollouts/cmd.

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

/**
 * Builds a patch of the Rollout's status. It tests `currentPodHash` first, so that it cannot affect a later revision.
 */
export const statusPatch = ({ ref, object }: ControllerSnapshot, ...operations: readonly Operation[]): Request => ({
  ...jsonPatch(ref, [testOf('/status/currentPodHash', currentHash(object)), ...operations]),
  subresource: 'status',
});

/**
 * Builds the requests that resume a Rollout. Unlike `kubectl argo rollouts promote`, this never skips a timed pause or
 * a running analysis.
 */
const buildResumeRequests = (snapshot: ControllerSnapshot): ReturnType<ExternalController['steer']> => {
  const { object } = snapshot;
  if (!waitsForPerson(object))
    return isSet(object, '/spec/paused')
      ? ok(switched(snapshot, 'paused', false))
      : problem('the release is not paused');
  const isInconclusive = textAt(object, '/status/canary/currentStepAnalysisRunStatus/status') === 'Inconclusive';
  const advanceOperations = [
    addAt('/status/controllerPause', false),
    addAt('/status/currentStepIndex', indexOf(object) + 1),
  ];
  const unpausePatch = statusPatch(
    snapshot,
    removeAt('/status/pauseConditions'),
    ...(isInconclusive ? advanceOperations : []),
  );
  return ok([unpausePatch, ...switched(snapshot, 'paused', false)]);
};

const createCommandRequestBuilder =
  (variant: Dialect): ExternalController['steer'] =>
  (snapshot, command) => {
    const { object } = snapshot;
    if (command === 'resume') return buildResumeRequests(snapshot);
    const stableHash = variant.stableHash(object);
    // Argo Rollouts clears `abort` while `promoteFull` is set, and within the rollback window (rollout/canary.go).
    if (
      isSet(object, '/status/promoteFull') ||
      isWithinWindow(snapshot, stableHash) ||
      stableHash === currentHash(object)
    )
      return problem(
        `${variant.title} is already promoting it and cannot be stopped. When it has finished, release the previous image`,
      );
    if (command === 'pause') return ok(switched(snapshot, 'paused', true));
    const field = command === 'abort' ? '/status/abort' : '/status/promoteFull';
    return ok([
      ...(isSet(object, field) ? [] : [statusPatch(snapshot, addAt(field, true))]),
      ...switched(snapshot, 'paused', false),
    ]);
  };

const checkWorkloadRef: ExternalController['obstacles'] = (snapshot) => {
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

const createRolloutReadinessCheck =
  (variant: Dialect): ExternalController['obstacles'] =>
  (snapshot) => {
    const invalidSpecMessage = invalidSpec(snapshot.object);
    if (invalidSpecMessage !== null)
      return [
        finding(
          'argo-invalid-spec',
          refText(snapshot.ref),
          `${variant.title} reports an invalid spec: ${invalidSpecMessage}`,
          'Fix the Rollout, then re-run the job',
        ),
      ];
    if (currentHash(snapshot.object) !== '') return checkWorkloadRef(snapshot);
    return [
      finding(
        'controller-not-ready',
        refText(snapshot.ref),
        `${variant.title} has not reconciled Rollout ${snapshot.ref.name} yet`,
        'Check that the controller is running, then re-run the job',
      ),
    ];
  };

/**
 * Returns the names of the stable and canary Services. Ping and pong Services swap roles at each promotion, and an ALB
 * prefers them to the fixed pair (rollout/trafficrouting/service_helper.go).
 */
const getStableAndCanaryServices = (rollout: KubeObject): readonly string[] => {
  const readServiceNames = (base: string, ...keys: readonly string[]): readonly string[] =>
    keys.map((key) => textAt(rollout, `${base}/${key}`));
  if (isBlueGreen(rollout)) return readServiceNames(BLUE_GREEN, 'activeService', 'previewService');
  const fixedServices = readServiceNames(CANARY, 'stableService', 'canaryService');
  const pingPong = readServiceNames(`${CANARY}/pingPong`, 'pingService', 'pongService');
  const isAlb = valueAt(rollout, `${CANARY}/trafficRouting/alb`) !== undefined;
  if (pingPong.join('') === '' || (!isAlb && fixedServices.join('') !== '')) return fixedServices;
  return textAt(rollout, '/status/canary/stablePingPong') === 'ping' ? pingPong : pingPong.toReversed();
};

const buildControllerVersion = (snapshot: ControllerSnapshot, hash: string, service = ''): ControllerArm => ({
  owner: replicaSetOf(snapshot, hash),
  deployment: snapshot.ref.name,
  service: service || null,
});

const GATEWAY_API_PLUGIN_PATH = 'plugins/argoproj-labs~1gatewayAPI';

const ROUTE_FIELD_PATHS: readonly string[] = [
  ...['httpRoute', 'httpRoutes', 'grpcRoute', 'grpcRoutes'].map((key) => `${GATEWAY_API_PLUGIN_PATH}/${key}`),
  'istio/virtualService',
  'istio/virtualServices',
  'nginx/stableIngress',
  'nginx/stableIngresses',
  'alb/ingress',
  'alb/ingresses',
  'traefik/weightedTraefikServiceName',
  'apisix/route',
];

/**
 * Returns the name of the first route in `trafficRouting`. Each field holds a name, an object with a name, or a list of
 * those.
 */
const findRolloutRouteName = (rollout: KubeObject): string | undefined =>
  ROUTE_FIELD_PATHS.flatMap((path) => valueAt(rollout, `${CANARY}/trafficRouting/${path}`) ?? [])
    .map((route) => textOf(route) ?? textOf(fieldsOf(route)['name']) ?? '')
    .find((name) => name !== '');

export const rolloutController = (variant: Dialect): ExternalController => ({
  title: variant.title,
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
  obstacles: createRolloutReadinessCheck(variant),
  steps: ({ object }) => stepsOf(object),
  paceMs: () => 5_000,
  arms: (snapshot) => ({
    stable: buildControllerVersion(
      snapshot,
      variant.stableHash(snapshot.object),
      getStableAndCanaryServices(snapshot.object)[0],
    ),
    canary: buildControllerVersion(
      snapshot,
      currentHash(snapshot.object),
      getStableAndCanaryServices(snapshot.object)[1],
    ),
  }),
  route: ({ ref, object }) => findRolloutRouteName(object) ?? ref.name,
  // `replaces` is the hash of the stable ReplicaSet that this release replaces. It is empty if the current version is
  // already stable.
  baseline: ({ object }) => ({
    replaces: variant.stableHash(object) === currentHash(object) ? '' : variant.stableHash(object),
  }),
  markFor: (snapshot, images, id) => markFor(snapshot, variant.stableHash(snapshot.object), images, id),
  read: (snapshot, revision) => statusOfRelease(snapshot, revision, variant),
  steer: createCommandRequestBuilder(variant),
  undo: (snapshot, command) => (command === 'pause' ? switched(snapshot, 'paused', false) : []),
});

export const argo: ExternalController = rolloutController({
  title: 'Argo Rollouts',
  stableHash: (rollout) => textAt(rollout, '/status/stableRS'),
  isSettled: (rollout) => valueAt(rollout, '/status/phase') === 'Healthy',
});
