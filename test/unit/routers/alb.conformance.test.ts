import fc from 'fast-check';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { albRouter } from '../../../src/routers/alb/alb.ts';
import { asArray, asRecord } from '../../../src/util/shape.ts';
import { routerConformance } from '../../conformance/router.ts';
import type { RouterFixture } from '../../conformance/router-fixture.ts';
import { wrong } from '../../conformance/router-fixture.ts';
import { worldOf } from '../../conformance/world.ts';
import { albOneBackend } from './alb-one-backend.ts';
import { weightFaults } from './faults.ts';
import { annotated, ingressOf, ingressRef, jsonIn, parsed, pathTo } from './ingresses.ts';
import { foreignBy, objectFor, type Reading, splitsBy, without, worldWith } from './lists.ts';
import { targetOf } from './routes.ts';

const ACTIONS = 'alb.ingress.kubernetes.io/actions.';
const keysOf = (object: KubeObject): readonly string[] =>
  Object.keys(object.metadata.annotations ?? {}).filter((key) => key.startsWith(ACTIONS));
const any = (value: unknown, name: string): unknown =>
  Object.entries(asRecord(value)).find(([key]) => key.toLowerCase() === name.toLowerCase())?.[1];
const groupsOf = (action: unknown): readonly unknown[] => asArray(any(any(action, 'forwardConfig'), 'targetGroups'));

/** The action without its target groups. */
const shell = (action: unknown): unknown =>
  JSON.parse(JSON.stringify(action, (key, value) => (key.toLowerCase() === 'targetgroups' ? null : value)));

const reading: Reading = {
  kind: 'Ingress',
  lists: (object) =>
    keysOf(object).map((key) =>
      groupsOf(jsonIn(object, key)).map((group) => {
        const rest = Object.fromEntries(
          Object.entries(asRecord(group)).filter(([member]) => member.toLowerCase() !== 'weight'),
        );
        const weight = any(group, 'weight');
        return {
          name: String(any(group, 'serviceName')),
          weight: typeof weight === 'number' ? weight : 1,
          rest,
          pair: String(any(group, 'servicePort')),
        };
      }),
    ),
  blank: (object) => ({
    ...object,
    metadata: { ...object.metadata, annotations: without(object.metadata.annotations, keysOf(object)) },
    shells: keysOf(object).map((key) => shell(jsonIn(object, key))),
  }),
};

const group = (serviceName: string, weight?: number, servicePort: number | string = 80) => ({
  serviceName,
  servicePort,
  ...(weight === undefined ? {} : { weight }),
});
const arn = (name: string, weight: number) => ({
  targetGroupARN: `arn:aws:elasticloadbalancing:eu-west-1:123456789012:targetgroup/${name}/73e2d6bc24d8a067`,
  weight,
});
const forward = (targetGroups: readonly unknown[], more: Readonly<Record<string, unknown>> = {}) => ({
  type: 'forward',
  forwardConfig: { targetGroups, ...more },
});
const text = (action: unknown, indent?: number): string => JSON.stringify(action, null, indent);

/** An Ingress whose paths use these actions. */
const withActions = (actions: Readonly<Record<string, string>>): KubeObject =>
  annotated(
    ingressOf(
      [{ host: 'shop.example', paths: Object.keys(actions).map((name) => pathTo(name, `/${name}`, 'use-annotation')) }],
      { ingressClassName: 'alb' },
    ),
    Object.fromEntries(Object.entries(actions).map(([name, value]) => [`${ACTIONS}${name}`, value])),
  );
const bare = worldWith('ingresses');
const place = (object: KubeObject) =>
  bare(object, objectFor({ ...ingressRef(), apiVersion: 'v1', kind: 'Service' }, {}));

const broken: RouterFixture['broken'] = [
  wrong('an Ingress that does not exist', worldOf([]), 'route-missing'),
  wrong(
    'an Ingress that leads elsewhere',
    bare(withActions({ search: text(forward([group('search')])) })),
    'route-no-stable-backend',
    /Service checkout/,
  ),
  wrong(
    'a path without an action',
    bare(ingressOf([{ paths: [pathTo('search', '/s'), pathTo('checkout')] }])),
    'alb-no-action',
    /spec\.rules\[0\]\.http\.paths\[1\].*Service checkout/,
  ),
  wrong(
    'an action beside a path without one',
    bare({
      ...withActions({ main: text(forward([group('checkout')])) }),
      spec: {
        defaultBackend: { service: { name: 'checkout', port: { name: 'http' } } },
        rules: [{ http: { paths: [pathTo('main', '/', 'use-annotation')] } }],
      },
    }),
    'alb-no-action',
    /spec\.defaultBackend.*Service checkout/,
  ),
  wrong(
    'an annotation that is no JSON',
    bare(withActions({ main: '{"type":"forward",' })),
    'route-unreadable',
    /actions\.main.*JSON/,
  ),
  wrong(
    'an action whose target groups are no list',
    bare(withActions({ main: text({ type: 'forward', forwardConfig: { targetGroups: group('checkout') } }) })),
    'route-unreadable',
    /forwardConfig\.targetGroups/,
  ),
  wrong(
    'an annotation of a monstrous length',
    bare(withActions({ main: `${text(forward([group('checkout')]))}${' '.repeat(10_000)}` })),
    'route-unreadable',
    /actions\.main.*10000/,
  ),
  wrong(
    'a weight that is a text',
    bare(withActions({ main: text(forward([{ ...group('checkout'), weight: '100' }])) })),
    'route-unreadable',
    /weights/,
  ),
  wrong(
    'a member in two spellings',
    bare(withActions({ main: text(forward([{ ...group('checkout', 1), Weight: 2 }])) })),
    'route-unreadable',
    /duplicate key/,
  ),
  wrong(
    'an action whose stable Service has weight 0',
    bare(withActions({ main: text(forward([group('checkout', 0), group('search', 1)])) })),
    'route-already-split',
    /actions\.main.*Service checkout.*0/,
  ),
  wrong(
    'an action that names the canary already',
    bare(withActions({ main: text(forward([group('checkout', 90), group('checkout-canary', 10)])) })),
    'route-canary-backend-exists',
    /Service checkout-canary/,
  ),
  wrong(
    'an action without a place for one more target group',
    bare(
      withActions({ main: text(forward([group('checkout', 1), ...['a', 'b', 'c', 'd'].map((name) => arn(name, 0))])) }),
    ),
    'route-too-many-backends',
    /5.*5/,
  ),
  wrong(
    'an action whose weights would exceed the limit',
    bare(withActions({ main: text(forward([group('checkout', 11), group('search', 3)])) })),
    'route-weights-inexact',
    /100.*999/,
  ),
];

const groupsArbitrary = fc
  .tuple(
    fc.constantFrom(1, 2, 3, 4, 5, 50, 100, 200),
    fc.uniqueArray(fc.constantFrom('search', 'legacy', 'static'), { maxLength: 3 }),
    fc.array(fc.integer({ min: 0, max: 9 }), { minLength: 3, maxLength: 3 }),
    fc.nat({ max: 3 }),
    fc.constantFrom<number | string>(80, '80', 'http'),
    fc.boolean(),
  )
  .map(([own, names, weights, at, port, upper]) => {
    const foreign = names.map((name, index) =>
      name === 'static' ? arn(name, weights[index] ?? 0) : group(name, weights[index] ?? 0),
    );
    const stable = group('checkout', own, port);
    const groups = [...foreign.slice(0, at), stable, ...foreign.slice(at)];
    return upper
      ? { Type: 'forward', ForwardConfig: { TargetGroups: groups.map(capital) } }
      : forward(groups, { targetGroupStickinessConfig: { enabled: false } });
  });
const capital = (entry: Readonly<Record<string, unknown>>) =>
  Object.fromEntries(
    Object.entries(entry).map(([key, value]) => [`${key.slice(0, 1).toUpperCase()}${key.slice(1)}`, value]),
  );
const ingressArbitrary = fc
  .tuple(fc.array(groupsArbitrary, { minLength: 1, maxLength: 3 }), fc.constantFrom(0, 1, 2))
  .map(([actions, indent]) =>
    withActions(Object.fromEntries(actions.map((action, index) => [`action-${index}`, text(action, indent)]))),
  );

/** Of one action. */
const MOST_GROUPS = 5;

/** Somebody edits the target groups of every action that has a place. */
const editGroups = (object: KubeObject): KubeObject =>
  annotated(
    object,
    Object.fromEntries(
      keysOf(object).map((key) => {
        const action = jsonIn(object, key);
        const edit = (member: string, value: unknown): unknown =>
          member.toLowerCase() === 'targetgroups' && asArray(value).length < MOST_GROUPS
            ? [group('new', 0), ...asArray(value)]
            : value;
        return [key, JSON.stringify(action, edit)];
      }),
    ),
  );

/**
 * github.com/kubernetes-sigs/aws-load-balancer-controller, pkg/ingress/config_types.go (TargetGroupTuple, ForwardActionConfig).
 * https://docs.aws.amazon.com/elasticloadbalancing/latest/APIReference/API_TargetGroupTuple.html (0 to 999), quota: 5 an action
 */
const faultsIn = (object: KubeObject): readonly string[] =>
  keysOf(object).flatMap((key) => {
    const action = parsed(object.metadata.annotations?.[key] ?? '');
    const groups = groupsOf(action).map((entry) => ({
      service: any(entry, 'serviceName'),
      port: any(entry, 'servicePort'),
      arn: any(entry, 'targetGroupARN'),
      weight: any(entry, 'weight'),
    }));
    return [
      ...(any(action, 'type') === undefined ? ['an action needs a type'] : []),
      ...weightFaults(groups, { most: 999, entries: MOST_GROUPS, isRequired: true }),
      ...groups
        .filter(({ service, port, arn }) => (service === undefined) === (arn === undefined) || !(arn ?? port))
        .map(() => 'a target group needs a Service with its port, or an ARN'),
    ];
  });

const fixtureOf = (title: string, object: KubeObject): RouterFixture => ({
  title: `alb, ${title}`,
  router: albRouter,
  target: targetOf([ingressRef()], { router: 'alb' }),
  written: [ingressRef()],
  world: place(object),
  worlds: ingressArbitrary.map(place),
  weights: [100, 500, 2000, 5000, 8000, 9900, 10_000],
  faults: faultsIn,
  settle: (world) => world,
  refuse: null,
  splits: splitsBy([reading]),
  foreign: foreignBy([reading]),
  inserts: [
    editGroups,
    (one) => ({
      ...one,
      spec: {
        ...asRecord(one['spec']),
        rules: [{ http: { paths: [pathTo('search')] } }, ...asArray(asRecord(one['spec'])['rules'])],
      },
    }),
  ],
  revert: (_object, start) => start,
  broken,
  restores: true,
  testsGeneration: true,
  wholeText: true,
});

routerConformance({
  ...fixtureOf('one target group without a weight', withActions({ checkout: text(forward([group('checkout')])) })),
  oneBackend: albOneBackend,
});
routerConformance(
  fixtureOf(
    'other target groups, written over several lines',
    withActions({
      main: text(
        forward([arn('static', 3), group('checkout', 7, 'http'), group('search', 0)], {
          targetGroupStickinessConfig: { enabled: true, durationSeconds: 60 },
        }),
        2,
      ),
    }),
  ),
);
routerConformance(
  fixtureOf(
    'two actions and a redirect, as Argo Rollouts spells them',
    withActions({
      redirect: text({ type: 'redirect', redirectConfig: { statusCode: 'HTTP_301' } }),
      a: text({ Type: 'forward', ForwardConfig: { TargetGroups: [capital(group('checkout', 100, '80'))] } }),
      b: text(forward([group('checkout', 1), group('checkout', 1, 'admin'), group('search', 1)])),
    }),
  ),
);
