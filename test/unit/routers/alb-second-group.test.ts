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
const readActionText = (snapshot: World): string | undefined =>
  objectAt(snapshot, ingressRef()).metadata.annotations?.[ACTION];
const runCheck = (snapshot: World) => albRouter.check(driver.read(snapshot), target);

describe('ALB settings that apply only while an action has one target group', () => {
  const PREFIX = 'alb.ingress.kubernetes.io/';
  const buildAuthAnnotations = (changes: Readonly<Record<string, string>> = {}) => ({
    [`${PREFIX}auth-type`]: 'oidc',
    [`${PREFIX}auth-idp-oidc`]: '{"issuer":"https://login.example","secretName":"oidc"}',
    ...changes,
  });
  const NO_AUTH = { [`${PREFIX}auth-type`]: 'none' };
  const STICKY = {
    [`${PREFIX}target-group-attributes`]: 'deregistration_delay.timeout_seconds=30, stickiness.enabled=true',
  };
  const listErrors = (
    text: string,
    ingressAnnotations: Readonly<Record<string, string>>,
    serviceAnnotations: Readonly<Record<string, string>>,
  ) =>
    runCheck(worldWith(withAction(text, ingressAnnotations), {}, serviceAnnotations)).filter(
      ({ severity }) => severity === 'error',
    );

  /** Adds a second path to the Ingress, which routes to another Service. */
  const withSearchPath = (ingress: KubeObject): KubeObject => ({
    ...ingress,
    spec: { rules: [{ http: { paths: [pathTo('checkout', '/', 'use-annotation'), pathTo('search', '/search')] } }] },
  });
  const readAnnotations = (snapshot: World) => objectAt(snapshot, ingressRef()).metadata.annotations ?? {};
  const FENCING_TOKEN_KEYS = new Set([guard.holder.key, guard.wayBack.key]);
  const readUserAnnotations = (snapshot: World) =>
    Object.fromEntries(Object.entries(readAnnotations(snapshot)).filter(([key]) => !FENCING_TOKEN_KEYS.has(key)));

  test("copies the Service's auth annotations to the Ingress in the first patch, and removes them at the end", () => {
    const initial = worldWith(withAction(ALONE), {}, buildAuthAnnotations());
    const { world, original } = driver.start(initial);
    const requests = driver.planned(world, 0, original);
    const entered = driver.set(world, 0, original);

    expect(runCheck(initial)).toEqual([]);
    expect(requests).toHaveLength(1);
    expect(readAnnotations(entered)).toMatchObject(buildAuthAnnotations());
    expect(driver.planned(entered, 0, original)).toEqual([]);
    const rolledBack = driver.back(driver.set(entered, 3000, original), original);
    expect(readAnnotations(rolledBack)).toMatchObject(buildAuthAnnotations());
    expect(readUserAnnotations(driver.restore(rolledBack, original))).toEqual({ [ACTION]: ALONE });
  });

  test('copies only the auth annotations that the Ingress lacks, and keeps its own', () => {
    const scope = { [`${PREFIX}auth-scope`]: 'email' };
    const { world, original } = driver.start(worldWith(withAction(ALONE, buildAuthAnnotations()), {}, scope));
    const shifted = driver.set(world, 500, original);

    expect(readAnnotations(shifted)).toMatchObject({ ...buildAuthAnnotations(), ...scope });
    expect(readUserAnnotations(driver.restore(shifted, original))).toEqual({
      [ACTION]: ALONE,
      ...buildAuthAnnotations(),
    });
  });

  test('removes the copied auth annotations even if the action was already reset externally', () => {
    const { world, original } = driver.start(worldWith(withAction(ALONE), {}, buildAuthAnnotations()));
    const shifted = driver.set(world, 500, original);
    const reset = write(shifted, ingressRef(), annotated(objectAt(shifted, ingressRef()), { [ACTION]: ALONE }));

    expect(readUserAnnotations(driver.restore(reset, original))).toEqual({ [ACTION]: ALONE });
  });

  test('keeps a copied auth annotation that was edited during the rollout', () => {
    const { world, original } = driver.start(worldWith(withAction(ALONE), {}, buildAuthAnnotations()));
    const shifted = driver.set(world, 500, original);
    const type = `${PREFIX}auth-type`;
    const edited = write(shifted, ingressRef(), annotated(objectAt(shifted, ingressRef()), { [type]: 'cognito' }));

    expect(readUserAnnotations(driver.restore(edited, original))).toEqual({ [ACTION]: ALONE, [type]: 'cognito' });
  });

  test('rewrites a copied auth annotation that was removed from the Ingress', () => {
    const { world, original } = driver.start(worldWith(withAction(ALONE), {}, buildAuthAnnotations()));
    const shifted = driver.set(world, 500, original);
    const { [`${PREFIX}auth-type`]: _type, ...annotations } = readAnnotations(shifted);
    const object = objectAt(shifted, ingressRef());
    const lost = write(shifted, ingressRef(), { ...object, metadata: { ...object.metadata, annotations } });

    expect(driver.planned(lost, 500, original)).toHaveLength(1);
    expect(readAnnotations(driver.set(lost, 500, original))).toMatchObject(buildAuthAnnotations());
  });

  test('lists the copied auth annotations among the fields that the rollout writes', () => {
    const [fields] = Object.values(
      albRouter.fields(driver.read(worldWith(withAction(ALONE), {}, buildAuthAnnotations())), target),
    );

    expect(fields).toEqual(
      [ACTION, `${PREFIX}auth-type`, `${PREFIX}auth-idp-oidc`].map((key) => `metadata.annotations[${key}]`),
    );
  });

  test('allows Service authentication if the only other path redirects to HTTPS on the same host', () => {
    const redirect = {
      [`${PREFIX}actions.ssl`]: '{"Type":"redirect","RedirectConfig":{"Protocol":"HTTPS","Port":"443"}}',
    };
    const ingress = (annotations: Readonly<Record<string, string>>): KubeObject => ({
      ...withAction(ALONE, annotations),
      spec: { rules: [{ http: { paths: ['ssl', 'checkout'].map((name) => pathTo(name, '/', 'use-annotation')) } }] },
    });
    const elsewhere = JSON.stringify({ type: 'redirect', redirectConfig: { protocol: 'HTTPS', host: 'new.example' } });

    expect(runCheck(worldWith(ingress(redirect), {}, buildAuthAnnotations()))).toEqual([]);
    expect(
      runCheck(worldWith(ingress({ [`${PREFIX}actions.ssl`]: elsewhere }), {}, buildAuthAnnotations())),
    ).toHaveLength(1);
  });

  test('rejects Service authentication if copying it to the Ingress would affect other paths', () => {
    const findings = runCheck(worldWith(withSearchPath(withAction(ALONE)), {}, buildAuthAnnotations()));

    expect(findings).toEqual([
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
      buildAuthAnnotations(),
      buildAuthAnnotations({ [`${PREFIX}auth-type`]: 'cognito' }),
      /change how users authenticate/,
    ],
    ['the Service is without that of the Ingress', buildAuthAnnotations(), NO_AUTH, /from everyone/],
  ])(
    "rejects Service authentication that conflicts with the Ingress's: %s",
    (_name, ingressAnnotations, serviceAnnotations, message) => {
      // Copying the Service's annotations to this Ingress would change the authentication of all its other paths.
      const advice = expect.stringMatching(/`route.*replicas`.*Ingress/);
      expect(listErrors(ALONE, ingressAnnotations, serviceAnnotations)).toMatchObject([
        { rule: 'alb-service-auth', message: expect.stringMatching(message), advice },
      ]);
    },
  );

  test('does not write a weight if the Service gained unsupported authentication after the check', () => {
    const { world, original } = driver.start(worldWith(withSearchPath(withAction(ALONE))));
    const changed = new Map([...world, ...worldWith(withAction(ALONE), {}, buildAuthAnnotations())]).set(
      toCacheKey(ingressRef()),
      objectAt(world, ingressRef()),
    );

    expect(albRouter.plan(driver.read(changed), target, toWeightOnlyTraffic(0), guard, original)).toMatchObject({
      ok: false,
      problem: expect.stringMatching(/Ingress shop\/checkout: a second target group would change the authentication/),
    });
  });

  test("copies stable's target-control-port annotation for the canary, and removes it at the end", () => {
    const port = (service: string) => `${PREFIX}target-control-port.${service}.80`;
    const { world, original } = driver.start(worldWith(withAction(ALONE, { [port('checkout')]: '3000' })));
    const shifted = driver.set(world, 500, original);

    expect(readAnnotations(shifted)[port('checkout-canary')]).toBe('3000');
    expect(readUserAnnotations(driver.restore(shifted, original))).toEqual({
      [ACTION]: ALONE,
      [port('checkout')]: '3000',
    });
  });

  test.each([
    ['a login on the Ingress', buildAuthAnnotations(), {}],
    [
      'the same on both, one of them with what is the default',
      buildAuthAnnotations(),
      buildAuthAnnotations({ [`${PREFIX}auth-scope`]: 'openid' }),
    ],
    ['settings of a login that is switched off', {}, { ...buildAuthAnnotations(), ...NO_AUTH }],
    ['none at all', {}, { [`${PREFIX}auth-session-timeout`]: '60' }],
  ])(
    'accepts authentication that a second target group does not change: %s',
    (_name, ingressAnnotations, serviceAnnotations) => {
      expect(listErrors(ALONE, ingressAnnotations, serviceAnnotations)).toEqual([]);
    },
  );

  test.each([
    ['the Ingress', STICKY, {}],
    ['Service checkout', {}, STICKY],
  ])(
    'rejects sticky targets without target group stickiness, set on %s',
    (where, ingressAnnotations, serviceAnnotations) => {
      const [finding, ...others] = listErrors(ALONE, ingressAnnotations, serviceAnnotations);

      expect(others).toEqual([]);
      expect(lineOf(finding)).toMatch(
        new RegExp(`alb-sticky-targets .*target-group-attributes.*${where}.*stickiness.enabled=true`),
      );
      const pasted = /`"targetGroupStickinessConfig":(.*?)`/.exec(finding?.advice ?? '')?.[1] ?? '';
      const groups = [{ serviceName: 'checkout', servicePort: 80 }];
      const fixedAction = forward(groups, { targetGroupStickinessConfig: JSON.parse(pasted) });
      expect(listErrors(fixedAction, ingressAnnotations, serviceAnnotations)).toEqual([]);
    },
  );

  test("suggests the stickiness cookie's duration for target group stickiness", () => {
    const [finding] = listErrors(
      ALONE,
      { [`${PREFIX}target-group-attributes`]: `stickiness.enabled=true,stickiness.lb_cookie.duration_seconds=600` },
      {},
    );

    expect(finding?.advice).toContain('"durationSeconds":600');
  });

  test('rejects `app_cookie` stickiness, with or without target group stickiness', () => {
    const byCookie = { [`${PREFIX}target-group-attributes`]: 'stickiness.enabled=true,stickiness.type=app_cookie' };
    const groups = [{ serviceName: 'checkout', servicePort: 80 }];
    const sticky = forward(groups, { targetGroupStickinessConfig: { enabled: true, durationSeconds: 60 } });

    for (const text of [ALONE, sticky])
      expect(listErrors(text, byCookie, {})).toMatchObject([
        { rule: 'alb-app-cookie', message: expect.stringMatching(/app_cookie.*AWS/), allow: 'app_cookie' },
      ]);
  });

  test('reports sticky targets once for all paths that have no action yet', () => {
    const direct = ingressOf([{ paths: [pathTo('checkout', '/'), pathTo('checkout', '/api')] }]);
    const messages = runCheck(worldWith(annotated(direct, STICKY))).map(lineOf);

    expect(messages.filter((message) => message.includes('alb-sticky-targets'))).toHaveLength(1);
  });

  test('accepts sticky targets on the Ingress if the Service disables them', () => {
    const off = { [`${PREFIX}target-group-attributes`]: 'stickiness.enabled=false' };

    expect(listErrors(ALONE, STICKY, off)).toEqual([]);
  });

  test('accepts Service authentication if the action already has several target groups', () => {
    const twoGroupAction = forward([
      { serviceName: 'checkout', servicePort: 80, weight: 1 },
      { serviceName: 'legacy', servicePort: 80, weight: 1 },
    ]);

    expect(listErrors(twoGroupAction, {}, buildAuthAnnotations())).toEqual([]);
  });

  test('continues and rolls back a started rollout on an Ingress with sticky targets', () => {
    const object = withAction(ALONE, STICKY);
    const { world, original } = driver.start(worldWith(object, {}, buildAuthAnnotations()));
    const shifted = driver.set(world, 500, original);

    expect(albRouter.check(driver.read(shifted), target, original)).toEqual([]);
    expect(driver.share(driver.set(shifted, 2000, original), original)).toBe(2000);
    expect(readActionText(driver.restore(driver.back(shifted, original), original))).toBe(ALONE);
  });
});
