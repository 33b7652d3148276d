import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { asArray, asRecord } from '../../../../src/base/util/shape.ts';
import type { SecondBackendEffects } from '../../../conformance/router-one-backend.ts';
import { type ClusterSnapshot, createClusterSnapshot, getSnapshotObject } from '../../../conformance/world.ts';
import {
  buildIngressPath,
  buildIngressRef,
  buildIngressWithRules,
  readJsonAnnotation,
  withIngressAnnotations,
} from './ingresses.ts';
import { buildObjectForRef, toSnapshotEntry, withAnnotations } from './weighted-backends.ts';

// Models how the AWS Load Balancer Controller serves a rule, from its source at 225f445 (3.5) and independently of the
// adapter.

const SOURCE = 'github.com/kubernetes-sigs/aws-load-balancer-controller at 225f445, pkg/ingress';
const PREFIX = 'alb.ingress.kubernetes.io/';
const ACTION = `${PREFIX}actions.checkout`;
const SERVICE = { ...buildIngressRef(), apiVersion: 'v1', kind: 'Service', plural: 'services' };

/** Builds an Ingress whose only path forwards to the stable Service alone, and that Service. */
const buildSingleBackendSnapshot = (
  ingressAnnotations: Readonly<Record<string, string>>,
  serviceAnnotations: Readonly<Record<string, string>> = {},
): ClusterSnapshot => {
  const action = { type: 'forward', forwardConfig: { targetGroups: [{ serviceName: 'checkout', servicePort: 80 }] } };
  const ingress = buildIngressWithRules([{ paths: [buildIngressPath('checkout', '/', 'use-annotation')] }]);
  return createClusterSnapshot([
    toSnapshotEntry(
      withIngressAnnotations(ingress, { [ACTION]: JSON.stringify(action), ...ingressAnnotations }),
      'ingresses',
    ),
    toSnapshotEntry(withAnnotations(buildObjectForRef(SERVICE, {}), serviceAnnotations), 'services'),
  ]);
};

const listTargetGroupServices = (ingress: KubeObject): readonly unknown[] =>
  asArray(asRecord(readJsonAnnotation(ingress, ACTION)['forwardConfig'])['targetGroups']).map(
    (group) => asRecord(group)['serviceName'],
  );

/**
 * A Service's annotations apply only if the action has one target group (enhanced_backend_builder.go, buildAuthConfig).
 */
const readAuthSettings = (snapshot: ClusterSnapshot, service: string): unknown => {
  const ingress = getSnapshotObject(snapshot, buildIngressRef());
  const groups = listTargetGroupServices(ingress);
  const serviceAnnotations = groups.length === 1 ? getSnapshotObject(snapshot, SERVICE).metadata.annotations : {};
  const annotations = { ...ingress.metadata.annotations, ...serviceAnnotations };
  return groups.includes(service)
    ? ['auth-type', 'auth-idp-oidc'].map((name) => annotations[`${PREFIX}${name}`])
    : null;
};

const perTargetGroupSetting = {
  how: 'not touched',
  source: `${SOURCE}/model_build_target_group.go: from annotations of the Ingress and of the group's own Service, and the canary's is a copy of stable's`,
} as const;

export const albOneBackend: SecondBackendEffects = {
  authentication: {
    how: 'with each backend',
    source: `${SOURCE}/enhanced_backend_builder.go, buildAuthConfig`,
    world: buildSingleBackendSnapshot(
      {},
      { [`${PREFIX}auth-type`]: 'oidc', [`${PREFIX}auth-idp-oidc`]: '{"issuer":"https://login.example"}' },
    ),
    read: readAuthSettings,
  },
  rewrites: {
    how: 'not touched',
    source: `${SOURCE}/enhanced_backend_builder.go, buildTransforms: by the name that the path has for its backend`,
  },
  stickiness: {
    how: 'refused',
    source: 'docs/guide/ingress/annotations.md at 225f445, target-group-attributes',
    world: buildSingleBackendSnapshot({ [`${PREFIX}target-group-attributes`]: 'stickiness.enabled=true' }),
    rule: 'alb-sticky-targets',
    data: /AWS/,
  },
  'health checks': perTargetGroupSetting,
  'TLS to the pods': perTargetGroupSetting,
  'timeouts and buffers': {
    how: 'not touched',
    source: `${SOURCE}/model_build_load_balancer_attributes.go: of the load balancer`,
  },
  retries: {
    how: 'not touched',
    source:
      'https://docs.aws.amazon.com/elasticloadbalancing/latest/application/load-balancer-target-groups.html: there are none',
  },
  'rate limits': {
    how: 'with each backend',
    source: `${SOURCE}/model_build_target_group.go, buildTargetGroupTargetControlPort: the agent that limits requests, by the Service's name`,
    world: buildSingleBackendSnapshot({ [`${PREFIX}target-control-port.checkout.80`]: '3000' }),
    read: (snapshot, service) =>
      getSnapshotObject(snapshot, buildIngressRef()).metadata.annotations?.[
        `${PREFIX}target-control-port.${service}.80`
      ],
  },
  'choice of a pod': perTargetGroupSetting,
};
