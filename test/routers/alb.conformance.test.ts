import fc from 'fast-check';
import type { KubeObject } from '../../src/kube/objects/objects.ts';
import { alb } from '../../src/routers/alb/alb.ts';
import { fieldsOf, listOf } from '../../src/util/shape.ts';
import { routerConformance } from '../conformance/router.ts';
import type { RouterFixture } from '../conformance/router-fixture.ts';
import { worldOf } from '../conformance/world.ts';
import { albOneBackend } from './alb-one-backend.ts';
import { weightFaults } from './faults.ts';
import { annotated, ingressOf, ingressRef, jsonIn, parsed, pathTo } from './ingresses.ts';
import { foreignBy, objectFor, type Reading, splitsBy, without, worldWith } from './lists.ts';
import { targetOf } from './routes.ts';

const ACTIONS = 'alb.ingress.kubernetes.io/actions.';
const keysOf = (object: KubeObject): readonly string[] =>
  Object.keys(object.metadata.annotations ?? {}).filter((key) => key.startsWith(ACTIONS));
const any = (value: unknown, name: string): unknown =>
  Object.entries(fieldsOf(value)).find(([key]) => key.toLowerCase() === name.toLowerCase())?.[1];
const groupsOf = (action: unknown): readonly unknown[] => listOf(any(any(action, 'forwardConfig'), 'targetGroups'));

/** The action without its target groups. */
const shell = (action: unknown): unknown =>
  JSON.parse(JSON.stringify(action, (key, value) => (key.toLowerCase() === 'targetgroups' ? null : value)));

const reading: Reading = {
  kind: 'Ingress',
  lists: (object) =>
    keysOf(object).map((key) =>
      groupsOf(jsonIn(object, key)).map((group) => {
        const rest = Object.fromEntries(
          Object.entries(fieldsOf(group)).filter(([member]) => member.toLowerCase() !== 'weight'),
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
  { name: 'an Ingress that does not exist', world: worldOf([]), code: 'route-not-found', message: /does not exist/ },
  {
    name: 'an Ingress that leads elsewhere',
    world: bare(withActions({ search: text(forward([group('search')])) })),
    code: 'route-not-found',
    message: /no rule that leads to Service checkout/,
  },
  {
    name: 'a path without an action',
    world: bare(ingressOf([{ paths: [pathTo('search', '/s'), pathTo('checkout')] }])),
    code: 'route-unsupported',
    message: /spec\.rules\[0\]\.http\.paths\[1\] leads to Service checkout without an action/,
  },
  {
    name: 'an action beside a path without one',
    world: bare({
      ...withActions({ main: text(forward([group('checkout')])) }),
      spec: {
        defaultBackend: { service: { name: 'checkout', port: { name: 'http' } } },
        rules: [{ http: { paths: [pathTo('main', '/', 'use-annotation')] } }],
      },
    }),
    code: 'route-unsupported',
    message: /spec\.defaultBackend leads to Service checkout without an action/,
  },
  {
    name: 'an annotation that is no JSON',
    world: bare(withActions({ main: '{"type":"forward",' })),
    code: 'route-unsupported',
    message: /annotation actions\.main is not a JSON object/,
  },
  {
    name: 'an action whose target groups are no list',
    world: bare(withActions({ main: text({ type: 'forward', forwardConfig: { targetGroups: group('checkout') } }) })),
    code: 'route-unsupported',
    message: /forwardConfig\.targetGroups is not a list of target groups with whole weights/,
  },
  {
    name: 'an annotation of a monstrous length',
    world: bare(withActions({ main: `${text(forward([group('checkout')]))}${' '.repeat(10_000)}` })),
    code: 'route-unsupported',
    message: /annotation actions\.main is longer than 10000 characters/,
  },
  {
    name: 'a weight that is a text',
    world: bare(withActions({ main: text(forward([{ ...group('checkout'), weight: '100' }])) })),
    code: 'route-unsupported',
    message: /whole weights/,
  },
  {
    name: 'a member in two spellings',
    world: bare(withActions({ main: text(forward([{ ...group('checkout', 1), Weight: 2 }])) })),
    code: 'route-unsupported',
    message: /has a member twice, in different spellings/,
  },
  {
    name: 'an action whose stable Service has weight 0',
    world: bare(withActions({ main: text(forward([group('checkout', 0), group('search', 1)])) })),
    code: 'route-unsupported',
    message: /annotation actions\.main has its weights already split: Service checkout has weight 0/,
  },
  {
    name: 'an action that names the canary already',
    world: bare(withActions({ main: text(forward([group('checkout', 90), group('checkout-canary', 10)])) })),
    code: 'route-unsupported',
    message: /already split: it names Service checkout-canary/,
  },
  {
    name: 'an action without a place for one more target group',
    world: bare(
      withActions({ main: text(forward([group('checkout', 1), ...['a', 'b', 'c', 'd'].map((name) => arn(name, 0))])) }),
    ),
    code: 'route-unsupported',
    message: /5 backends: there is no place for the canary, the limit is 5/,
  },
  {
    name: 'an action whose weights would exceed the limit',
    world: bare(withActions({ main: text(forward([group('checkout', 11), group('search', 3)])) })),
    code: 'route-unsupported',
    message: /multiplied by 100 they exceed 999/,
  },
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
          member.toLowerCase() === 'targetgroups' && listOf(value).length < MOST_GROUPS
            ? [group('new', 0), ...listOf(value)]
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
  router: alb,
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
        ...fieldsOf(one['spec']),
        rules: [{ http: { paths: [pathTo('search')] } }, ...listOf(fieldsOf(one['spec'])['rules'])],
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
