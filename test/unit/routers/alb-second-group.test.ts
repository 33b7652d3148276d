import { describe, expect, test } from 'vitest';
import { createFencingGuard } from '../../../src/kube/objects/fencing-tokens.ts';
import { type KubeObject, toCacheKey } from '../../../src/kube/objects/objects.ts';
import { toWeightOnlyTraffic } from '../../../src/model/traffic.ts';
import { albRouter } from '../../../src/routers/alb/alb.ts';
import { driverOf, lineOf } from '../../conformance/router-fixture.ts';
import { objectAt, type World, write } from '../../conformance/world.ts';
import { ACTION, ALONE, forward, withAction, worldWith } from './alb-ingresses.ts';
import { annotated, ingressOf, ingressRef, pathTo } from './ingresses.ts';
import { targetOf } from './routes.ts';

const target = targetOf([ingressRef()], { router: 'alb' });
const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
const driver = driverOf({ router: albRouter, target, written: [ingressRef()] } as never, guard);
const textIn = (world: World): string | undefined => objectAt(world, ingressRef()).metadata.annotations?.[ACTION];
const findings = (world: World) => albRouter.check(driver.read(world), target);

describe('what holds for one target group only, and the canary is the second', () => {
  const PREFIX = 'alb.ingress.kubernetes.io/';
  const login = (changes: Readonly<Record<string, string>> = {}) => ({
    [`${PREFIX}auth-type`]: 'oidc',
    [`${PREFIX}auth-idp-oidc`]: '{"issuer":"https://login.example","secretName":"oidc"}',
    ...changes,
  });
  const NONE = { [`${PREFIX}auth-type`]: 'none' };
  const STICKY = {
    [`${PREFIX}target-group-attributes`]: 'deregistration_delay.timeout_seconds=30, stickiness.enabled=true',
  };
  const errors = (
    text: string,
    ofIngress: Readonly<Record<string, string>>,
    ofService: Readonly<Record<string, string>>,
  ) => findings(worldWith(withAction(text, ofIngress), {}, ofService)).filter(({ severity }) => severity === 'error');

  /** An Ingress with one more path, which leads to another Service. */
  const withOther = (ingress: KubeObject): KubeObject => ({
    ...ingress,
    spec: { rules: [{ http: { paths: [pathTo('checkout', '/', 'use-annotation'), pathTo('search', '/search')] } }] },
  });
  const annotationsIn = (world: World) => objectAt(world, ingressRef()).metadata.annotations ?? {};
  const MARKS = new Set([guard.holder.key, guard.wayBack.key]);
  const unmarked = (world: World) =>
    Object.fromEntries(Object.entries(annotationsIn(world)).filter(([key]) => !MARKS.has(key)));

  test('a login on the Service is on the Ingress too from the first entry on, in one patch with it, and goes with it', () => {
    const found = worldWith(withAction(ALONE), {}, login());
    const { world, original } = driver.start(found);
    const requests = driver.planned(world, 0, original);
    const entered = driver.set(world, 0, original);

    expect(findings(found)).toEqual([]);
    expect(requests).toHaveLength(1);
    expect(annotationsIn(entered)).toMatchObject(login());
    expect(driver.planned(entered, 0, original)).toEqual([]);
    const back = driver.back(driver.set(entered, 3000, original), original);
    expect(annotationsIn(back)).toMatchObject(login());
    expect(unmarked(driver.restore(back, original))).toEqual({ [ACTION]: ALONE });
  });

  test('so are the settings of the login in which the Ingress is silent, and its own stay', () => {
    const scope = { [`${PREFIX}auth-scope`]: 'email' };
    const { world, original } = driver.start(worldWith(withAction(ALONE, login()), {}, scope));
    const now = driver.set(world, 500, original);

    expect(annotationsIn(now)).toMatchObject({ ...login(), ...scope });
    expect(unmarked(driver.restore(now, original))).toEqual({ [ACTION]: ALONE, ...login() });
  });

  test('the login goes with the entry also where somebody has put the weights back', () => {
    const { world, original } = driver.start(worldWith(withAction(ALONE), {}, login()));
    const now = driver.set(world, 500, original);
    const reset = write(now, ingressRef(), annotated(objectAt(now, ingressRef()), { [ACTION]: ALONE }));

    expect(unmarked(driver.restore(reset, original))).toEqual({ [ACTION]: ALONE });
  });

  test('what somebody else wrote on the Ingress since is theirs', () => {
    const { world, original } = driver.start(worldWith(withAction(ALONE), {}, login()));
    const now = driver.set(world, 500, original);
    const type = `${PREFIX}auth-type`;
    const edited = write(now, ingressRef(), annotated(objectAt(now, ingressRef()), { [type]: 'cognito' }));

    expect(unmarked(driver.restore(edited, original))).toEqual({ [ACTION]: ALONE, [type]: 'cognito' });
  });

  test('a login that somebody took from the Ingress is written again', () => {
    const { world, original } = driver.start(worldWith(withAction(ALONE), {}, login()));
    const now = driver.set(world, 500, original);
    const { [`${PREFIX}auth-type`]: _type, ...annotations } = annotationsIn(now);
    const object = objectAt(now, ingressRef());
    const lost = write(now, ingressRef(), { ...object, metadata: { ...object.metadata, annotations } });

    expect(driver.planned(lost, 500, original)).toHaveLength(1);
    expect(annotationsIn(driver.set(lost, 500, original))).toMatchObject(login());
  });

  test('a plan names the annotations that the Ingress gets', () => {
    const [fields] = Object.values(albRouter.fields(driver.read(worldWith(withAction(ALONE), {}, login())), target));

    expect(fields).toEqual(
      [ACTION, `${PREFIX}auth-type`, `${PREFIX}auth-idp-oidc`].map((key) => `metadata.annotations[${key}]`),
    );
  });

  test('a path that only sends users to HTTPS is none that would get the login too', () => {
    const redirect = {
      [`${PREFIX}actions.ssl`]: '{"Type":"redirect","RedirectConfig":{"Protocol":"HTTPS","Port":"443"}}',
    };
    const ingress = (annotations: Readonly<Record<string, string>>): KubeObject => ({
      ...withAction(ALONE, annotations),
      spec: { rules: [{ http: { paths: ['ssl', 'checkout'].map((name) => pathTo(name, '/', 'use-annotation')) } }] },
    });
    const elsewhere = JSON.stringify({ type: 'redirect', redirectConfig: { protocol: 'HTTPS', host: 'new.example' } });

    expect(findings(worldWith(ingress(redirect), {}, login()))).toEqual([]);
    expect(findings(worldWith(ingress({ [`${PREFIX}actions.ssl`]: elsewhere }), {}, login()))).toHaveLength(1);
  });

  test('a login on the Service is refused where other paths would get it too', () => {
    const found = findings(worldWith(withOther(withAction(ALONE)), {}, login()));

    expect(found).toEqual([
      {
        rule: 'alb-service-auth',
        severity: 'error',
        code: 'route-unsupported',
        where: 'Ingress shop/checkout',
        message: expect.stringMatching(/actions\.checkout.*Service checkout.*disable authentication/),
        advice: expect.stringMatching(/Ingress.*replicas/),
      },
    ]);
  });

  test.each([
    [
      'the Service has another than the Ingress',
      login(),
      login({ [`${PREFIX}auth-type`]: 'cognito' }),
      /change how users authenticate/,
    ],
    ['the Service is without that of the Ingress', login(), NONE, /from everyone/],
  ])('so is one that the Ingress cannot have: %s', (_name, ofIngress, ofService, message) => {
    // On this Ingress, the annotations of the Service would change the login of all other paths.
    const advice = expect.stringMatching(/`route.*replicas`.*Ingress/);
    expect(errors(ALONE, ofIngress, ofService)).toMatchObject([
      { rule: 'alb-service-auth', message: expect.stringMatching(message), advice },
    ]);
  });

  test('no weight is written where the Service got such a login after the check', () => {
    const { world, original } = driver.start(worldWith(withOther(withAction(ALONE))));
    const changed = new Map([...world, ...worldWith(withAction(ALONE), {}, login())]).set(
      toCacheKey(ingressRef()),
      objectAt(world, ingressRef()),
    );

    expect(albRouter.plan(driver.read(changed), target, toWeightOnlyTraffic(0), guard, original)).toMatchObject({
      ok: false,
      problem: expect.stringMatching(/Ingress shop\/checkout: a second target group would change the authentication/),
    });
  });

  test('the port of an agent beside the application is told for the canary too', () => {
    const port = (service: string) => `${PREFIX}target-control-port.${service}.80`;
    const { world, original } = driver.start(worldWith(withAction(ALONE, { [port('checkout')]: '3000' })));
    const now = driver.set(world, 500, original);

    expect(annotationsIn(now)[port('checkout-canary')]).toBe('3000');
    expect(unmarked(driver.restore(now, original))).toEqual({ [ACTION]: ALONE, [port('checkout')]: '3000' });
  });

  test.each([
    ['a login on the Ingress', login(), {}],
    ['the same on both, one of them with what is the default', login(), login({ [`${PREFIX}auth-scope`]: 'openid' })],
    ['settings of a login that is switched off', {}, { ...login(), ...NONE }],
    ['none at all', {}, { [`${PREFIX}auth-session-timeout`]: '60' }],
  ])('and not %s', (_name, ofIngress, ofService) => {
    expect(errors(ALONE, ofIngress, ofService)).toEqual([]);
  });

  test.each([
    ['the Ingress', STICKY, {}],
    ['Service checkout', {}, STICKY],
  ])('sticky targets without sticky groups are refused, set on %s', (where, ofIngress, ofService) => {
    const [found, ...others] = errors(ALONE, ofIngress, ofService);

    expect(others).toEqual([]);
    expect(lineOf(found)).toMatch(
      new RegExp(`alb-sticky-targets .*target-group-attributes.*${where}.*stickiness.enabled=true`),
    );
    const pasted = /`"targetGroupStickinessConfig":(.*?)`/.exec(found?.advice ?? '')?.[1] ?? '';
    const groups = [{ serviceName: 'checkout', servicePort: 80 }];
    const mended = forward(groups, { targetGroupStickinessConfig: JSON.parse(pasted) });
    expect(errors(mended, ofIngress, ofService)).toEqual([]);
  });

  test('the length that is advised is that of a session', () => {
    const [found] = errors(
      ALONE,
      { [`${PREFIX}target-group-attributes`]: `stickiness.enabled=true,stickiness.lb_cookie.duration_seconds=600` },
      {},
    );

    expect(found?.advice).toContain('"durationSeconds":600');
  });

  test('targets that are sticky by a cookie of the application are refused, whether the groups are sticky or not', () => {
    const byCookie = { [`${PREFIX}target-group-attributes`]: 'stickiness.enabled=true,stickiness.type=app_cookie' };
    const groups = [{ serviceName: 'checkout', servicePort: 80 }];
    const sticky = forward(groups, { targetGroupStickinessConfig: { enabled: true, durationSeconds: 60 } });

    for (const text of [ALONE, sticky])
      expect(errors(text, byCookie, {})).toMatchObject([
        { rule: 'alb-app-cookie', message: expect.stringMatching(/app_cookie.*AWS/), allow: 'app_cookie' },
      ]);
  });

  test('they are told with the action that a path has yet to get, once for all paths', () => {
    const direct = ingressOf([{ paths: [pathTo('checkout', '/'), pathTo('checkout', '/api')] }]);
    const messages = findings(worldWith(annotated(direct, STICKY))).map(lineOf);

    expect(messages.filter((message) => message.includes('alb-sticky-targets'))).toHaveLength(1);
  });

  test('those that the Service switches off are none', () => {
    const off = { [`${PREFIX}target-group-attributes`]: 'stickiness.enabled=false' };

    expect(errors(ALONE, STICKY, off)).toEqual([]);
  });

  test('an action that has several target groups already is as it was', () => {
    const two = forward([
      { serviceName: 'checkout', servicePort: 80, weight: 1 },
      { serviceName: 'legacy', servicePort: 80, weight: 1 },
    ]);

    expect(errors(two, {}, login())).toEqual([]);
  });

  test('a rollout that is open on such an Ingress goes on, and back', () => {
    const object = withAction(ALONE, STICKY);
    const { world, original } = driver.start(worldWith(object, {}, login()));
    const now = driver.set(world, 500, original);

    expect(albRouter.check(driver.read(now), target, original)).toEqual([]);
    expect(driver.share(driver.set(now, 2000, original), original)).toBe(2000);
    expect(textIn(driver.restore(driver.back(now, original), original))).toBe(ALONE);
  });
});
