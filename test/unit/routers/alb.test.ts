import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import type { KubeObject } from '../../../src/kube/objects/objects.ts';
import { albRouter } from '../../../src/routers/alb/alb.ts';
import { driverOf, lineOf } from '../../conformance/router-fixture.ts';
import { objectAt, send, type World, write } from '../../conformance/world.ts';
import { ACTION, ALONE, forward, withAction, worldWith } from './alb-ingresses.ts';
import { annotated, backendOf, ingressOf, ingressRef, pathTo } from './ingresses.ts';
import { targetOf } from './routes.ts';

const target = targetOf([ingressRef()], { router: 'alb' });
const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
const driver = driverOf({ router: albRouter, target, written: [ingressRef()] } as never, guard);

const textIn = (world: World): string | undefined => objectAt(world, ingressRef()).metadata.annotations?.[ACTION];
const findings = (world: World, changes = {}) => albRouter.check(driver.read(world), { ...target, ...changes });

describe('a path without an action', () => {
  const adviceFor = (ingress: KubeObject): string => findings(worldWith(ingress))[0]?.advice ?? '';

  test('is refused with the annotation to paste, whose port has the type that the path has', () => {
    const pasted = (port: number | string): unknown => {
      const advice = adviceFor(ingressOf([{ paths: [pathTo('checkout', '/', port)] }]));
      return JSON.parse(/actions\.checkout: '(.*)'/.exec(advice)?.[1] ?? 'null');
    };

    expect(pasted(8080)).toEqual({
      type: 'forward',
      forwardConfig: { targetGroups: [{ serviceName: 'checkout', servicePort: 8080, weight: 100 }] },
    });
    expect(pasted('http')).toMatchObject({ forwardConfig: { targetGroups: [{ servicePort: 'http' }] } });
  });

  test('paths to one port share their annotation, and another port gets one of its own', () => {
    const paths = [pathTo('checkout', '/a', 80), pathTo('checkout', '/b', 80), pathTo('checkout', '/c', 9000)];
    const [first, second, ...others] = findings(worldWith(ingressOf([{ paths }])));

    expect(others).toEqual([]);
    expect(lineOf(first)).toMatch(/alb-no-action .*paths\[0\].*spec\.rules\[0\]\.http\.paths\[1\].*Service checkout/);
    expect(first?.advice).toContain('actions.checkout: ');
    expect(second?.advice).toContain('actions.checkout-9000: ');
  });

  test('with what was pasted nothing is refused any more', () => {
    const advice = adviceFor(ingressOf([{ paths: [pathTo('checkout')] }]));
    const pasted = /actions\.checkout: '(.*)'/.exec(advice)?.[1] ?? '';

    expect(advice).toContain('backend: { service: { name: checkout, port: { name: use-annotation } } }');
    expect(findings(worldWith(withAction(pasted)))).toEqual([]);
  });

  test('the annotation gets another name where that of the Service is taken', () => {
    const advice = adviceFor(annotated(ingressOf([{ paths: [pathTo('checkout')] }]), { [ACTION]: '{}' }));

    expect(advice).toContain('alb.ingress.kubernetes.io/actions.checkout-weighted: ');
  });

  test('under another name the path keeps the conditions and transforms that it has by that of the Service', () => {
    const named = (what: string, name: string) => `alb.ingress.kubernetes.io/${what}.${name}`;
    const conditions = `[{"field":"http-header","httpHeaderConfig":{"httpHeaderName":"x","values":["it's"]}}]`;
    const taken = {
      [ACTION]: '{}',
      [named('conditions', 'checkout')]: conditions,
      [named('transforms', 'checkout')]: '[]',
    };

    const advice = adviceFor(annotated(ingressOf([{ paths: [pathTo('checkout')] }]), taken));

    expect(advice).toContain(
      `    ${named('conditions', 'checkout-weighted')}: '${conditions.replace("it's", "it''s")}'`,
    );
    expect(advice).toContain(`    ${named('transforms', 'checkout-weighted')}: '[]'`);
    expect(adviceFor(ingressOf([{ paths: [pathTo('checkout')] }]))).not.toContain('conditions');
  });

  test('one that was added during the rollout is warned of, and stays with stable', () => {
    const { world, original } = driver.start(worldWith(withAction(ALONE)));
    const now = driver.set(world, 500, original);
    const added = write(now, ingressRef(), {
      ...objectAt(now, ingressRef()),
      spec: { rules: [{ http: { paths: [pathTo('checkout', '/new'), pathTo('checkout', '/', 'use-annotation')] } }] },
    });

    const found = albRouter.check(driver.read(added), target, original);

    expect(found.map(({ severity, code }) => [severity, code])).toEqual([['warning', 'route-changed']]);
    expect(lineOf(found[0])).toMatch(/route-changed .*paths\[0\]/);
    expect(driver.share(driver.set(added, 2000, original), original)).toBe(2000);
  });
});

describe('the text of the annotation', () => {
  const STRANGE = `{ "Type" : "forward",\n\t"ForwardConfig": {"targetGroups":[ {"servicePort":"80","ServiceName":"checkout"} ]}}`;

  test('is byte for byte what it was at the end, however it was written', () => {
    const { world, original } = driver.start(worldWith(withAction(STRANGE)));
    const moved = driver.set(world, 3000, original);

    expect(JSON.parse(textIn(moved) ?? '')).toEqual({
      Type: 'forward',
      ForwardConfig: {
        targetGroups: [
          { servicePort: '80', ServiceName: 'checkout', weight: 70 },
          { servicePort: '80', ServiceName: 'checkout-canary', weight: 30 },
        ],
      },
    });
    expect(textIn(driver.restore(moved, original))).toBe(STRANGE);
  });

  test('keeps what somebody else changed in it during the rollout', () => {
    const { world, original } = driver.start(worldWith(withAction(ALONE)));
    const moved = driver.set(world, 3000, original);
    const edited = write(
      moved,
      ingressRef(),
      annotated(objectAt(moved, ingressRef()), {
        [ACTION]: (textIn(moved) ?? '').replace(
          '"forwardConfig":{',
          '"forwardConfig":{"targetGroupStickinessConfig":{"enabled":false},',
        ),
      }),
    );

    const restored = JSON.parse(textIn(driver.restore(edited, original)) ?? '');

    expect(restored.forwardConfig.targetGroupStickinessConfig).toEqual({ enabled: false });
    expect(restored.forwardConfig.targetGroups).toEqual([{ serviceName: 'checkout', servicePort: 80 }]);
  });

  test('a patch is refused when somebody has changed the text since it was read', () => {
    const { world, original } = driver.start(worldWith(withAction(ALONE)));
    const requests = driver.planned(world, 500, original);
    const edited = write(world, ingressRef(), annotated(objectAt(world, ingressRef()), { [ACTION]: `${ALONE} ` }));

    expect(requests).toHaveLength(1);
    for (const request of requests) expect(send(edited, request)).toBeNull();
  });

  test('a state that was tampered with cannot put another text there', () => {
    const { world, original } = driver.start(worldWith(withAction(ALONE)));
    const moved = driver.set(world, 3000, original);
    const evil = JSON.parse(JSON.stringify(original).replace('forward', 'fixed-response'));

    expect(JSON.parse(textIn(driver.restore(moved, evil)) ?? '').type).toBe('forward');
  });
});

test('where somebody took stable out of an action, the way back makes the entry of the canary stable', () => {
  const { world, original } = driver.start(worldWith(withAction(ALONE)));
  const moved = driver.set(world, 3000, original);
  const lost = write(
    moved,
    ingressRef(),
    annotated(objectAt(moved, ingressRef()), {
      [ACTION]: forward([{ serviceName: 'checkout-canary', servicePort: 80, weight: 30 }]),
    }),
  );

  expect(textIn(driver.back(lost, original))).toBe(forward([{ serviceName: 'checkout', servicePort: 80, weight: 30 }]));
});

describe('what surprises', () => {
  test('target group stickiness is warned of with its length, and only where it is on', () => {
    const groups = [{ serviceName: 'checkout', servicePort: 80 }];
    const messages = (stickiness: unknown): string =>
      findings(worldWith(withAction(forward(groups, { targetGroupStickinessConfig: stickiness }))))
        .map(lineOf)
        .join('\n');

    expect(messages({ enabled: true, durationSeconds: 604_800 })).toMatch(
      /route-version-affinity .*actions\.checkout.*604800/,
    );
    expect(messages({ enabled: false, durationSeconds: 60 })).toBe('');
  });

  test('an IngressGroup is warned of', () => {
    const found = findings(worldWith(withAction(ALONE, { 'alb.ingress.kubernetes.io/group.name': 'shop' })));

    expect(found.map(({ severity }) => severity)).toEqual(['warning']);
    expect(lineOf(found[0])).toMatch(/alb-ingress-group .*IngressGroup shop/);
  });

  test.each([
    ['a Service of type ClusterIP', { type: 'ClusterIP' }, {}, {}, 0],
    ['a Service with node ports', { type: 'NodePort' }, {}, {}, 1],
    ['the target type instance', { type: 'NodePort' }, { 'alb.ingress.kubernetes.io/target-type': 'instance' }, {}, 1],
    ['the target type ip', { type: 'NodePort' }, { 'alb.ingress.kubernetes.io/target-type': 'ip' }, {}, 0],
    [
      'the target type of the Service, which outranks it',
      { type: 'LoadBalancer' },
      { 'alb.ingress.kubernetes.io/target-type': 'ip' },
      { 'alb.ingress.kubernetes.io/target-type': 'instance' },
      1,
    ],
  ])('%s', (_name, spec, ofIngress, ofService, errors) => {
    const found = findings(worldWith(withAction(ALONE, ofIngress), spec, ofService));

    expect(found.filter(({ severity }) => severity === 'error')).toHaveLength(errors);
    if (errors > 0) expect(found[0]?.advice).toMatch(/target-type: ip/);
  });
});

test('a text that is nested too deep to be followed is no action', () => {
  const deep = `{"type":"forward","forwardConfig":{"targetGroups":[]},"a":${'['.repeat(4900)}${']'.repeat(4900)}}`;

  expect(findings(worldWith(withAction(deep))).map(({ code }) => code)).toEqual(['route-unsupported']);
});

describe('a text that somebody broke during the rollout', () => {
  const { world, original } = driver.start(worldWith(withAction(ALONE)));
  const moved = driver.set(world, 3000, original);
  const unread = (text: string) => {
    const broken = write(moved, ingressRef(), annotated(objectAt(moved, ingressRef()), { [ACTION]: text }));
    return albRouter.listUnreadableRoutes?.(driver.read(broken), target);
  };

  test('is told where it names the canary: the load balancer may hold to the weights of before', () => {
    expect(unread(`${textIn(moved)},`)).toEqual([ingressRef()]);
  });

  test('is of no matter where it does not, or where it can be read', () => {
    expect(unread('{')).toEqual([]);
    expect(unread(textIn(moved) ?? '')).toEqual([]);
  });
});

describe('finding the route', () => {
  const namesOf = (...objects: readonly KubeObject[]): readonly string[] =>
    albRouter.candidates(objects, { namespace: 'shop', name: 'checkout' }).map(({ name }) => name);
  const classed = (spec: Readonly<Record<string, unknown>>): KubeObject =>
    ingressOf([{ paths: [pathTo('checkout')] }], spec);

  test('an Ingress counts with the class alb or an action, and leads to the Service', () => {
    expect(namesOf(withAction(ALONE))).toEqual(['checkout']);
    expect(namesOf(classed({ ingressClassName: 'alb' }))).toEqual(['checkout']);
    expect(namesOf(annotated(classed({}), { 'kubernetes.io/ingress.class': 'alb' }))).toEqual(['checkout']);
    expect(namesOf(classed({ ingressClassName: 'nginx' }))).toEqual([]);
    expect(namesOf(withAction(forward([{ serviceName: 'search', servicePort: 80 }])))).toEqual([]);
  });

  test('an action that no path uses leads nowhere', () => {
    const unused = annotated(ingressOf([{ paths: [pathTo('search')] }], { defaultBackend: backendOf('legacy') }), {
      [ACTION]: ALONE,
    });

    expect(namesOf(unused)).toEqual([]);
  });
});
