import * as fc from 'fast-check';
import { albRouter } from '../../../../src/adapters/routers/alb/alb.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { asArray, asRecord } from '../../../../src/base/util/shape.ts';
import { defineRouterConformanceTests } from '../../../conformance/router.ts';
import type { RouterFixture } from '../../../conformance/router-fixture.ts';
import { buildInvalidRouteCase } from '../../../conformance/router-fixture.ts';
import { createClusterSnapshot } from '../../../conformance/world.ts';
import { albOneBackend } from './alb-one-backend.ts';
import { listWeightViolations } from './controller-validation.ts';
import {
  buildIngressPath,
  buildIngressRef,
  buildIngressWithRules,
  parseJsonLeniently,
  readJsonAnnotation,
  withIngressAnnotations,
} from './ingresses.ts';
import { buildRouterTarget } from './routes.ts';
import {
  type BackendListReader,
  buildObjectForRef,
  createSnapshotBuilder,
  createSplitReader,
  createUnownedFieldsReader,
  omitAnnotationKeys,
} from './weighted-backends.ts';

const ACTION_PREFIX = 'alb.ingress.kubernetes.io/actions.';
const listActionKeys = (object: KubeObject): readonly string[] =>
  Object.keys(object.metadata.annotations ?? {}).filter((key) => key.startsWith(ACTION_PREFIX));
const getFieldIgnoringCase = (value: unknown, name: string): unknown =>
  Object.entries(asRecord(value)).find(([key]) => key.toLowerCase() === name.toLowerCase())?.[1];
const getTargetGroups = (action: unknown): readonly unknown[] =>
  asArray(getFieldIgnoringCase(getFieldIgnoringCase(action, 'forwardConfig'), 'targetGroups'));

/** Returns a copy of the action with its target groups set to null. */
const withoutTargetGroups = (action: unknown): unknown =>
  JSON.parse(JSON.stringify(action, (key, value) => (key.toLowerCase() === 'targetgroups' ? null : value)));

const backendReader: BackendListReader = {
  kind: 'Ingress',
  lists: (object) =>
    listActionKeys(object).map((key) =>
      getTargetGroups(readJsonAnnotation(object, key)).map((group) => {
        const rest = Object.fromEntries(
          Object.entries(asRecord(group)).filter(([member]) => member.toLowerCase() !== 'weight'),
        );
        const weight = getFieldIgnoringCase(group, 'weight');
        return {
          name: String(getFieldIgnoringCase(group, 'serviceName')),
          weight: typeof weight === 'number' ? weight : 1,
          rest,
          pair: String(getFieldIgnoringCase(group, 'servicePort')),
        };
      }),
    ),
  blank: (object) => ({
    ...object,
    metadata: {
      ...object.metadata,
      annotations: omitAnnotationKeys(object.metadata.annotations, listActionKeys(object)),
    },
    shells: listActionKeys(object).map((key) => withoutTargetGroups(readJsonAnnotation(object, key))),
  }),
};

const buildServiceGroup = (serviceName: string, weight?: number, servicePort: number | string = 80) => ({
  serviceName,
  servicePort,
  ...(weight === undefined ? {} : { weight }),
});
const buildArnGroup = (name: string, weight: number) => ({
  targetGroupARN: `arn:aws:elasticloadbalancing:eu-west-1:123456789012:targetgroup/${name}/73e2d6bc24d8a067`,
  weight,
});
const buildForwardAction = (targetGroups: readonly unknown[], extraConfig: Readonly<Record<string, unknown>> = {}) => ({
  type: 'forward',
  forwardConfig: { targetGroups, ...extraConfig },
});
const toJson = (action: unknown, indent?: number): string => JSON.stringify(action, null, indent);

/** Builds an Ingress with one path for each of the given actions. */
const buildIngressWithActions = (actions: Readonly<Record<string, string>>): KubeObject =>
  withIngressAnnotations(
    buildIngressWithRules(
      [
        {
          host: 'shop.example',
          paths: Object.keys(actions).map((name) => buildIngressPath(name, `/${name}`, 'use-annotation')),
        },
      ],
      { ingressClassName: 'alb' },
    ),
    Object.fromEntries(Object.entries(actions).map(([name, value]) => [`${ACTION_PREFIX}${name}`, value])),
  );
const buildIngressSnapshot = createSnapshotBuilder('ingresses');
const buildSnapshotWithService = (object: KubeObject) =>
  buildIngressSnapshot(object, buildObjectForRef({ ...buildIngressRef(), apiVersion: 'v1', kind: 'Service' }, {}));

const invalidRouteCases: RouterFixture['broken'] = [
  buildInvalidRouteCase('an Ingress that does not exist', createClusterSnapshot([]), 'route-missing'),
  buildInvalidRouteCase(
    'an Ingress that routes to another Service',
    buildIngressSnapshot(
      buildIngressWithActions({ search: toJson(buildForwardAction([buildServiceGroup('search')])) }),
    ),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  buildInvalidRouteCase(
    'a path without an action',
    buildIngressSnapshot(
      buildIngressWithRules([{ paths: [buildIngressPath('search', '/s'), buildIngressPath('checkout')] }]),
    ),
    'alb-no-action',
    /spec\.rules\[0\]\.http\.paths\[1\].*Service checkout/,
  ),
  buildInvalidRouteCase(
    'a path with an action and a backend without one',
    buildIngressSnapshot({
      ...buildIngressWithActions({ main: toJson(buildForwardAction([buildServiceGroup('checkout')])) }),
      spec: {
        defaultBackend: { service: { name: 'checkout', port: { name: 'http' } } },
        rules: [{ http: { paths: [buildIngressPath('main', '/', 'use-annotation')] } }],
      },
    }),
    'alb-no-action',
    /spec\.defaultBackend.*Service checkout/,
  ),
  buildInvalidRouteCase(
    'an annotation that is not JSON',
    buildIngressSnapshot(buildIngressWithActions({ main: '{"type":"forward",' })),
    'route-unreadable',
    /actions\.main.*JSON/,
  ),
  buildInvalidRouteCase(
    'an action whose target groups are not a list',
    buildIngressSnapshot(
      buildIngressWithActions({
        main: toJson({ type: 'forward', forwardConfig: { targetGroups: buildServiceGroup('checkout') } }),
      }),
    ),
    'route-unreadable',
    /forwardConfig\.targetGroups/,
  ),
  buildInvalidRouteCase(
    'an oversized annotation',
    buildIngressSnapshot(
      buildIngressWithActions({
        main: `${toJson(buildForwardAction([buildServiceGroup('checkout')]))}${' '.repeat(10_000)}`,
      }),
    ),
    'route-unreadable',
    /actions\.main.*10000/,
  ),
  buildInvalidRouteCase(
    'a weight that is a string',
    buildIngressSnapshot(
      buildIngressWithActions({
        main: toJson(buildForwardAction([{ ...buildServiceGroup('checkout'), weight: '100' }])),
      }),
    ),
    'route-unreadable',
    /weights/,
  ),
  buildInvalidRouteCase(
    'a field in two spellings',
    buildIngressSnapshot(
      buildIngressWithActions({
        main: toJson(buildForwardAction([{ ...buildServiceGroup('checkout', 1), Weight: 2 }])),
      }),
    ),
    'route-unreadable',
    /duplicate key/,
  ),
  buildInvalidRouteCase(
    'an action whose stable Service has weight 0',
    buildIngressSnapshot(
      buildIngressWithActions({
        main: toJson(buildForwardAction([buildServiceGroup('checkout', 0), buildServiceGroup('search', 1)])),
      }),
    ),
    'route-already-split',
    /actions\.main.*Service checkout.*0/,
  ),
  buildInvalidRouteCase(
    'an action that already has the canary backend',
    buildIngressSnapshot(
      buildIngressWithActions({
        main: toJson(buildForwardAction([buildServiceGroup('checkout', 90), buildServiceGroup('checkout-canary', 10)])),
      }),
    ),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  buildInvalidRouteCase(
    'an action with no room for another target group',
    buildIngressSnapshot(
      buildIngressWithActions({
        main: toJson(
          buildForwardAction([
            buildServiceGroup('checkout', 1),
            ...['a', 'b', 'c', 'd'].map((name) => buildArnGroup(name, 0)),
          ]),
        ),
      }),
    ),
    'route-too-many-backends',
    /5.*5/,
  ),
  buildInvalidRouteCase(
    'an action whose weights would exceed the limit',
    buildIngressSnapshot(
      buildIngressWithActions({
        main: toJson(buildForwardAction([buildServiceGroup('checkout', 11), buildServiceGroup('search', 3)])),
      }),
    ),
    'route-weights-inexact',
    /100.*999/,
  ),
];

const actionArbitrary = fc
  .tuple(
    fc.constantFrom(1, 2, 3, 4, 5, 50, 100, 200),
    fc.uniqueArray(fc.constantFrom('search', 'legacy', 'static'), { maxLength: 3 }),
    fc.array(fc.integer({ min: 0, max: 9 }), { minLength: 3, maxLength: 3 }),
    fc.nat({ max: 3 }),
    fc.constantFrom<number | string>(80, '80', 'http'),
    fc.boolean(),
  )
  .map(([stableWeight, names, weights, stableIndex, port, isCapitalized]) => {
    const foreign = names.map((name, index) =>
      name === 'static' ? buildArnGroup(name, weights[index] ?? 0) : buildServiceGroup(name, weights[index] ?? 0),
    );
    const stable = buildServiceGroup('checkout', stableWeight, port);
    const groups = [...foreign.slice(0, stableIndex), stable, ...foreign.slice(stableIndex)];
    return isCapitalized
      ? { Type: 'forward', ForwardConfig: { TargetGroups: groups.map(withCapitalizedKeys) } }
      : buildForwardAction(groups, { targetGroupStickinessConfig: { enabled: false } });
  });
const withCapitalizedKeys = (entry: Readonly<Record<string, unknown>>) =>
  Object.fromEntries(
    Object.entries(entry).map(([key, value]) => [`${key.slice(0, 1).toUpperCase()}${key.slice(1)}`, value]),
  );
const ingressArbitrary = fc
  .tuple(fc.array(actionArbitrary, { minLength: 1, maxLength: 3 }), fc.constantFrom(0, 1, 2))
  .map(([actions, indent]) =>
    buildIngressWithActions(
      Object.fromEntries(actions.map((action, index) => [`action-${index}`, toJson(action, indent)])),
    ),
  );

/** The maximum number of target groups in one ALB action. */
const MAX_TARGET_GROUPS = 5;

/** Simulates an external edit that prepends a target group to every action with room for one. */
const prependTargetGroup = (object: KubeObject): KubeObject =>
  withIngressAnnotations(
    object,
    Object.fromEntries(
      listActionKeys(object).map((key) => {
        const action = readJsonAnnotation(object, key);
        const edit = (member: string, value: unknown): unknown =>
          member.toLowerCase() === 'targetgroups' && asArray(value).length < MAX_TARGET_GROUPS
            ? [buildServiceGroup('new', 0), ...asArray(value)]
            : value;
        return [key, JSON.stringify(action, edit)];
      }),
    ),
  );

/**
 * Lists the reasons why the AWS Load Balancer Controller would reject the Ingress's actions. Sources:
 * github.com/kubernetes-sigs/aws-load-balancer-controller, pkg/ingress/config_types.go (TargetGroupTuple,
 * ForwardActionConfig), and
 * https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/API_TargetGroupTuple.html (weights from 0 to
 * 999). The quota is 5 target groups per action.
 */
const listControllerErrors = (object: KubeObject): readonly string[] =>
  listActionKeys(object).flatMap((key) => {
    const action = parseJsonLeniently(object.metadata.annotations?.[key] ?? '');
    const groups = getTargetGroups(action).map((entry) => ({
      service: getFieldIgnoringCase(entry, 'serviceName'),
      port: getFieldIgnoringCase(entry, 'servicePort'),
      arn: getFieldIgnoringCase(entry, 'targetGroupARN'),
      weight: getFieldIgnoringCase(entry, 'weight'),
    }));
    return [
      ...(getFieldIgnoringCase(action, 'type') === undefined ? ['an action needs a type'] : []),
      ...listWeightViolations(groups, { maxWeight: 999, entries: MAX_TARGET_GROUPS, isRequired: true }),
      ...groups
        .filter(({ service, port, arn }) => (service === undefined) === (arn === undefined) || !(arn ?? port))
        .map(() => 'a target group needs a Service with its port, or an ARN'),
    ];
  });

const buildFixture = (title: string, object: KubeObject): RouterFixture => ({
  title: `alb, ${title}`,
  router: albRouter,
  target: buildRouterTarget([buildIngressRef()], { router: 'alb' }),
  written: [buildIngressRef()],
  world: buildSnapshotWithService(object),
  worlds: ingressArbitrary.map(buildSnapshotWithService),
  weights: [100, 500, 2000, 5000, 8000, 9900, 10_000],
  faults: listControllerErrors,
  settle: (snapshot) => snapshot,
  refuse: null,
  splits: createSplitReader([backendReader]),
  foreign: createUnownedFieldsReader([backendReader]),
  inserts: [
    prependTargetGroup,
    (ingress) => ({
      ...ingress,
      spec: {
        ...asRecord(ingress['spec']),
        rules: [{ http: { paths: [buildIngressPath('search')] } }, ...asArray(asRecord(ingress['spec'])['rules'])],
      },
    }),
  ],
  revert: (_object, start) => start,
  broken: invalidRouteCases,
  restores: true,
  testsGeneration: true,
  wholeText: true,
});

defineRouterConformanceTests({
  ...buildFixture(
    'one target group without a weight',
    buildIngressWithActions({ checkout: toJson(buildForwardAction([buildServiceGroup('checkout')])) }),
  ),
  oneBackend: albOneBackend,
});
defineRouterConformanceTests(
  buildFixture(
    'other target groups, written over several lines',
    buildIngressWithActions({
      main: toJson(
        buildForwardAction(
          [buildArnGroup('static', 3), buildServiceGroup('checkout', 7, 'http'), buildServiceGroup('search', 0)],
          {
            targetGroupStickinessConfig: { enabled: true, durationSeconds: 60 },
          },
        ),
        2,
      ),
    }),
  ),
);
defineRouterConformanceTests(
  buildFixture(
    'two actions and a redirect, as Argo Rollouts spells them',
    buildIngressWithActions({
      redirect: toJson({ type: 'redirect', redirectConfig: { statusCode: 'HTTP_301' } }),
      a: toJson({
        Type: 'forward',
        ForwardConfig: { TargetGroups: [withCapitalizedKeys(buildServiceGroup('checkout', 100, '80'))] },
      }),
      b: toJson(
        buildForwardAction([
          buildServiceGroup('checkout', 1),
          buildServiceGroup('checkout', 1, 'admin'),
          buildServiceGroup('search', 1),
        ]),
      ),
    }),
  ),
);
