import { describe, expect, test } from 'vitest';
import { albRouter } from '../../../../src/adapters/routers/alb/alb.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { toCacheKey } from '../../../../src/base/kube/refs.ts';
import { toTrafficSplit } from '../../../../src/base/model/traffic.ts';
import { createRouterDriver, formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import { type ClusterSnapshot, getSnapshotObject, withUpdatedObject } from '../../../conformance/world.ts';
import {
  ALB_ACTION_ANNOTATION,
  buildAlbSnapshot,
  buildForwardActionJson,
  buildIngressWithAction,
  STABLE_ONLY_ACTION,
} from './alb-ingresses.ts';
import { buildIngressPath, buildIngressRef, buildIngressWithRules, withIngressAnnotations } from './ingresses.ts';
import { buildRouterTarget } from './routes.ts';

const target = buildRouterTarget([buildIngressRef()], { router: 'alb' });
const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
const driver = createRouterDriver({ router: albRouter, target, written: [buildIngressRef()] } as never, guard);
const readActionText = (snapshot: ClusterSnapshot): string | undefined =>
  getSnapshotObject(snapshot, buildIngressRef()).metadata.annotations?.[ALB_ACTION_ANNOTATION];
const runCheck = (snapshot: ClusterSnapshot) => albRouter.check(driver.read(snapshot), target);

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
    runCheck(buildAlbSnapshot(buildIngressWithAction(text, ingressAnnotations), {}, serviceAnnotations)).filter(
      ({ severity }) => severity === 'error',
    );

  /** Adds a second path to the Ingress, which routes to another Service. */
  const withSearchPath = (ingress: KubeObject): KubeObject => ({
    ...ingress,
    spec: {
      rules: [
        {
          http: { paths: [buildIngressPath('checkout', '/', 'use-annotation'), buildIngressPath('search', '/search')] },
        },
      ],
    },
  });
  const readAnnotations = (snapshot: ClusterSnapshot) =>
    getSnapshotObject(snapshot, buildIngressRef()).metadata.annotations ?? {};
  const FENCING_TOKEN_KEYS = new Set([guard.holder.key, guard.rollbackToken.key]);
  const readUserAnnotations = (snapshot: ClusterSnapshot) =>
    Object.fromEntries(Object.entries(readAnnotations(snapshot)).filter(([key]) => !FENCING_TOKEN_KEYS.has(key)));

  test("copies the Service's auth annotations to the Ingress in the first patch, and removes them at the end", () => {
    const initial = buildAlbSnapshot(buildIngressWithAction(STABLE_ONLY_ACTION), {}, buildAuthAnnotations());
    const { world, original } = driver.start(initial);
    const requests = driver.planned(world, 0, original);
    const entered = driver.set(world, 0, original);

    expect(runCheck(initial)).toEqual([]);
    expect(requests).toHaveLength(1);
    expect(readAnnotations(entered)).toMatchObject(buildAuthAnnotations());
    expect(driver.planned(entered, 0, original)).toEqual([]);
    const rolledBack = driver.back(driver.set(entered, 3000, original), original);
    expect(readAnnotations(rolledBack)).toMatchObject(buildAuthAnnotations());
    expect(readUserAnnotations(driver.restore(rolledBack, original))).toEqual({
      [ALB_ACTION_ANNOTATION]: STABLE_ONLY_ACTION,
    });
  });

  test('copies only the auth annotations that the Ingress lacks, and keeps its own', () => {
    const scope = { [`${PREFIX}auth-scope`]: 'email' };
    const { world, original } = driver.start(
      buildAlbSnapshot(buildIngressWithAction(STABLE_ONLY_ACTION, buildAuthAnnotations()), {}, scope),
    );
    const shifted = driver.set(world, 500, original);

    expect(readAnnotations(shifted)).toMatchObject({ ...buildAuthAnnotations(), ...scope });
    expect(readUserAnnotations(driver.restore(shifted, original))).toEqual({
      [ALB_ACTION_ANNOTATION]: STABLE_ONLY_ACTION,
      ...buildAuthAnnotations(),
    });
  });

  test('removes the copied auth annotations even if the action was already reset externally', () => {
    const { world, original } = driver.start(
      buildAlbSnapshot(buildIngressWithAction(STABLE_ONLY_ACTION), {}, buildAuthAnnotations()),
    );
    const shifted = driver.set(world, 500, original);
    const reset = withUpdatedObject(
      shifted,
      buildIngressRef(),
      withIngressAnnotations(getSnapshotObject(shifted, buildIngressRef()), {
        [ALB_ACTION_ANNOTATION]: STABLE_ONLY_ACTION,
      }),
    );

    expect(readUserAnnotations(driver.restore(reset, original))).toEqual({
      [ALB_ACTION_ANNOTATION]: STABLE_ONLY_ACTION,
    });
  });

  test('keeps a copied auth annotation that was edited during the rollout', () => {
    const { world, original } = driver.start(
      buildAlbSnapshot(buildIngressWithAction(STABLE_ONLY_ACTION), {}, buildAuthAnnotations()),
    );
    const shifted = driver.set(world, 500, original);
    const type = `${PREFIX}auth-type`;
    const edited = withUpdatedObject(
      shifted,
      buildIngressRef(),
      withIngressAnnotations(getSnapshotObject(shifted, buildIngressRef()), { [type]: 'cognito' }),
    );

    expect(readUserAnnotations(driver.restore(edited, original))).toEqual({
      [ALB_ACTION_ANNOTATION]: STABLE_ONLY_ACTION,
      [type]: 'cognito',
    });
  });

  test('rewrites a copied auth annotation that was removed from the Ingress', () => {
    const { world, original } = driver.start(
      buildAlbSnapshot(buildIngressWithAction(STABLE_ONLY_ACTION), {}, buildAuthAnnotations()),
    );
    const shifted = driver.set(world, 500, original);
    const { [`${PREFIX}auth-type`]: _type, ...annotations } = readAnnotations(shifted);
    const object = getSnapshotObject(shifted, buildIngressRef());
    const lost = withUpdatedObject(shifted, buildIngressRef(), {
      ...object,
      metadata: { ...object.metadata, annotations },
    });

    expect(driver.planned(lost, 500, original)).toHaveLength(1);
    expect(readAnnotations(driver.set(lost, 500, original))).toMatchObject(buildAuthAnnotations());
  });

  test('lists the copied auth annotations among the fields that the rollout writes', () => {
    const [fields] = Object.values(
      albRouter.listWrittenFields(
        driver.read(buildAlbSnapshot(buildIngressWithAction(STABLE_ONLY_ACTION), {}, buildAuthAnnotations())),
        target,
      ),
    );

    expect(fields).toEqual(
      [ALB_ACTION_ANNOTATION, `${PREFIX}auth-type`, `${PREFIX}auth-idp-oidc`].map(
        (key) => `metadata.annotations[${key}]`,
      ),
    );
  });

  test('allows Service authentication if the only other path redirects to HTTPS on the same host', () => {
    const redirect = {
      [`${PREFIX}actions.ssl`]: '{"Type":"redirect","RedirectConfig":{"Protocol":"HTTPS","Port":"443"}}',
    };
    const ingress = (annotations: Readonly<Record<string, string>>): KubeObject => ({
      ...buildIngressWithAction(STABLE_ONLY_ACTION, annotations),
      spec: {
        rules: [{ http: { paths: ['ssl', 'checkout'].map((name) => buildIngressPath(name, '/', 'use-annotation')) } }],
      },
    });
    const elsewhere = JSON.stringify({ type: 'redirect', redirectConfig: { protocol: 'HTTPS', host: 'new.example' } });

    expect(runCheck(buildAlbSnapshot(ingress(redirect), {}, buildAuthAnnotations()))).toEqual([]);
    expect(
      runCheck(buildAlbSnapshot(ingress({ [`${PREFIX}actions.ssl`]: elsewhere }), {}, buildAuthAnnotations())),
    ).toHaveLength(1);
  });

  test('rejects Service authentication if copying it to the Ingress would affect other paths', () => {
    const findings = runCheck(
      buildAlbSnapshot(withSearchPath(buildIngressWithAction(STABLE_ONLY_ACTION)), {}, buildAuthAnnotations()),
    );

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
      'the Service sets a different type',
      buildAuthAnnotations(),
      buildAuthAnnotations({ [`${PREFIX}auth-type`]: 'cognito' }),
      /change how users authenticate/,
    ],
    ['the Service turns it off', buildAuthAnnotations(), NO_AUTH, /from everyone/],
  ])(
    "rejects Service authentication that conflicts with the Ingress's: %s",
    (_name, ingressAnnotations, serviceAnnotations, message) => {
      // Copying the Service's annotations to this Ingress would change the authentication of all its other paths.
      const advice = expect.stringMatching(/`route.*replicas`.*Ingress/);
      expect(listErrors(STABLE_ONLY_ACTION, ingressAnnotations, serviceAnnotations)).toMatchObject([
        { rule: 'alb-service-auth', message: expect.stringMatching(message), advice },
      ]);
    },
  );

  test('does not write a weight if the Service gained unsupported authentication after the check', () => {
    const { world, original } = driver.start(
      buildAlbSnapshot(withSearchPath(buildIngressWithAction(STABLE_ONLY_ACTION))),
    );
    const changed = new Map([
      ...world,
      ...buildAlbSnapshot(buildIngressWithAction(STABLE_ONLY_ACTION), {}, buildAuthAnnotations()),
    ]).set(toCacheKey(buildIngressRef()), getSnapshotObject(world, buildIngressRef()));

    expect(albRouter.planTraffic(driver.read(changed), target, toTrafficSplit(0), guard, original)).toMatchObject({
      ok: false,
      problem: expect.stringMatching(/Ingress shop\/checkout: a second target group would change the authentication/),
    });
  });

  test("copies stable's target-control-port annotation for the canary, and removes it at the end", () => {
    const port = (service: string) => `${PREFIX}target-control-port.${service}.80`;
    const { world, original } = driver.start(
      buildAlbSnapshot(buildIngressWithAction(STABLE_ONLY_ACTION, { [port('checkout')]: '3000' })),
    );
    const shifted = driver.set(world, 500, original);

    expect(readAnnotations(shifted)[port('checkout-canary')]).toBe('3000');
    expect(readUserAnnotations(driver.restore(shifted, original))).toEqual({
      [ALB_ACTION_ANNOTATION]: STABLE_ONLY_ACTION,
      [port('checkout')]: '3000',
    });
  });

  test.each([
    ['a login on the Ingress', buildAuthAnnotations(), {}],
    [
      'the same on both, with a default spelled out on one',
      buildAuthAnnotations(),
      buildAuthAnnotations({ [`${PREFIX}auth-scope`]: 'openid' }),
    ],
    ['settings of a login that is switched off', {}, { ...buildAuthAnnotations(), ...NO_AUTH }],
    ['none at all', {}, { [`${PREFIX}auth-session-timeout`]: '60' }],
  ])(
    'accepts authentication that a second target group does not change: %s',
    (_name, ingressAnnotations, serviceAnnotations) => {
      expect(listErrors(STABLE_ONLY_ACTION, ingressAnnotations, serviceAnnotations)).toEqual([]);
    },
  );

  test.each([
    ['the Ingress', STICKY, {}],
    ['Service checkout', {}, STICKY],
  ])(
    'rejects sticky targets without target group stickiness, set on %s',
    (where, ingressAnnotations, serviceAnnotations) => {
      const [finding, ...others] = listErrors(STABLE_ONLY_ACTION, ingressAnnotations, serviceAnnotations);

      expect(others).toEqual([]);
      expect(formatRouteFindingLine(finding)).toMatch(
        new RegExp(`alb-sticky-targets .*target-group-attributes.*${where}.*stickiness.enabled=true`),
      );
      const pasted = /`"targetGroupStickinessConfig":(.*?)`/.exec(finding?.advice ?? '')?.[1] ?? '';
      const groups = [{ serviceName: 'checkout', servicePort: 80 }];
      const fixedAction = buildForwardActionJson(groups, { targetGroupStickinessConfig: JSON.parse(pasted) });
      expect(listErrors(fixedAction, ingressAnnotations, serviceAnnotations)).toEqual([]);
    },
  );

  test("suggests the stickiness cookie's duration for target group stickiness", () => {
    const [finding] = listErrors(
      STABLE_ONLY_ACTION,
      { [`${PREFIX}target-group-attributes`]: `stickiness.enabled=true,stickiness.lb_cookie.duration_seconds=600` },
      {},
    );

    expect(finding?.advice).toContain('"durationSeconds":600');
  });

  test('rejects `app_cookie` stickiness, with or without target group stickiness', () => {
    const byCookie = { [`${PREFIX}target-group-attributes`]: 'stickiness.enabled=true,stickiness.type=app_cookie' };
    const groups = [{ serviceName: 'checkout', servicePort: 80 }];
    const sticky = buildForwardActionJson(groups, {
      targetGroupStickinessConfig: { enabled: true, durationSeconds: 60 },
    });

    for (const text of [STABLE_ONLY_ACTION, sticky])
      expect(listErrors(text, byCookie, {})).toMatchObject([
        { rule: 'alb-app-cookie', message: expect.stringMatching(/app_cookie.*AWS/), allow: 'app_cookie' },
      ]);
  });

  test('reports sticky targets once for all paths that have no action yet', () => {
    const direct = buildIngressWithRules([
      { paths: [buildIngressPath('checkout', '/'), buildIngressPath('checkout', '/api')] },
    ]);
    const messages = runCheck(buildAlbSnapshot(withIngressAnnotations(direct, STICKY))).map(formatRouteFindingLine);

    expect(messages.filter((message) => message.includes('alb-sticky-targets'))).toHaveLength(1);
  });

  test('accepts sticky targets on the Ingress if the Service disables them', () => {
    const off = { [`${PREFIX}target-group-attributes`]: 'stickiness.enabled=false' };

    expect(listErrors(STABLE_ONLY_ACTION, STICKY, off)).toEqual([]);
  });

  test('accepts Service authentication if the action already has several target groups', () => {
    const twoGroupAction = buildForwardActionJson([
      { serviceName: 'checkout', servicePort: 80, weight: 1 },
      { serviceName: 'legacy', servicePort: 80, weight: 1 },
    ]);

    expect(listErrors(twoGroupAction, {}, buildAuthAnnotations())).toEqual([]);
  });

  test('continues and rolls back a started rollout on an Ingress with sticky targets', () => {
    const object = buildIngressWithAction(STABLE_ONLY_ACTION, STICKY);
    const { world, original } = driver.start(buildAlbSnapshot(object, {}, buildAuthAnnotations()));
    const shifted = driver.set(world, 500, original);

    expect(albRouter.check(driver.read(shifted), target, original)).toEqual([]);
    expect(driver.share(driver.set(shifted, 2000, original), original)).toBe(2000);
    expect(readActionText(driver.restore(driver.back(shifted, original), original))).toBe(STABLE_ONLY_ACTION);
  });
});
