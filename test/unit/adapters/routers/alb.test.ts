import { describe, expect, test } from 'vitest';
import { albRouter } from '../../../../src/adapters/routers/alb/alb.ts';
import { createFencingGuard } from '../../../../src/base/kube/fencing-tokens.ts';
import type { KubeObject } from '../../../../src/base/kube/objects.ts';
import { createRouterDriver, formatRouteFindingLine } from '../../../conformance/router-fixture.ts';
import {
  type ClusterSnapshot,
  getSnapshotObject,
  tryApplyRequest,
  withUpdatedObject,
} from '../../../conformance/world.ts';
import {
  ALB_ACTION_ANNOTATION,
  buildAlbSnapshot,
  buildForwardActionJson,
  buildIngressWithAction,
  STABLE_ONLY_ACTION,
} from './alb-ingresses.ts';
import {
  buildIngressBackend,
  buildIngressPath,
  buildIngressRef,
  buildIngressWithRules,
  withIngressAnnotations,
} from './ingresses.ts';
import { buildRouterTarget } from './routes.ts';

const target = buildRouterTarget([buildIngressRef()], { router: 'alb' });
const guard = createFencingGuard(target.namespace, target.deployment, 'token-1', target.rolloutId);
const driver = createRouterDriver({ router: albRouter, target, written: [buildIngressRef()] } as never, guard);

const readActionText = (snapshot: ClusterSnapshot): string | undefined =>
  getSnapshotObject(snapshot, buildIngressRef()).metadata.annotations?.[ALB_ACTION_ANNOTATION];
const runCheck = (snapshot: ClusterSnapshot, changes = {}) =>
  albRouter.check(driver.read(snapshot), { ...target, ...changes });

describe('an ALB Ingress path without an action', () => {
  const getAdvice = (ingress: KubeObject): string => runCheck(buildAlbSnapshot(ingress))[0]?.snippet?.text ?? '';

  test("suggests an action annotation that keeps the path's numeric or named port", () => {
    const getSuggestedAction = (port: number | string): unknown => {
      const advice = getAdvice(buildIngressWithRules([{ paths: [buildIngressPath('checkout', '/', port)] }]));
      return JSON.parse(/actions\.checkout: '(.*)'/.exec(advice)?.[1] ?? 'null');
    };

    expect(getSuggestedAction(8080)).toEqual({
      type: 'forward',
      forwardConfig: { targetGroups: [{ serviceName: 'checkout', servicePort: 8080, weight: 100 }] },
    });
    expect(getSuggestedAction('http')).toMatchObject({ forwardConfig: { targetGroups: [{ servicePort: 'http' }] } });
  });

  test('suggests one action annotation for each Service port', () => {
    const paths = [
      buildIngressPath('checkout', '/a', 80),
      buildIngressPath('checkout', '/b', 80),
      buildIngressPath('checkout', '/c', 9000),
    ];
    const [first, second, ...others] = runCheck(buildAlbSnapshot(buildIngressWithRules([{ paths }])));

    expect(others).toEqual([]);
    expect(formatRouteFindingLine(first)).toMatch(
      /alb-no-action .*paths\[0\].*spec\.rules\[0\]\.http\.paths\[1\].*Service checkout/,
    );
    expect(first?.snippet?.text).toContain('actions.checkout: ');
    expect(second?.snippet?.text).toContain('actions.checkout-9000: ');
  });

  test('accepts the Ingress once the suggested action annotation is applied', () => {
    const advice = getAdvice(buildIngressWithRules([{ paths: [buildIngressPath('checkout')] }]));
    const suggestedAction = /actions\.checkout: '(.*)'/.exec(advice)?.[1] ?? '';

    expect(advice).toContain('backend: { service: { name: checkout, port: { name: use-annotation } } }');
    expect(runCheck(buildAlbSnapshot(buildIngressWithAction(suggestedAction)))).toEqual([]);
  });

  test("suggests another action name if the Service's name is already in use", () => {
    const advice = getAdvice(
      withIngressAnnotations(buildIngressWithRules([{ paths: [buildIngressPath('checkout')] }]), {
        [ALB_ACTION_ANNOTATION]: '{}',
      }),
    );

    expect(advice).toContain('alb.ingress.kubernetes.io/actions.checkout-weighted: ');
  });

  test("carries a path's conditions and transforms over to the suggested action name", () => {
    const buildAnnotationKey = (type: string, name: string) => `alb.ingress.kubernetes.io/${type}.${name}`;
    const conditions = `[{"field":"http-header","httpHeaderConfig":{"httpHeaderName":"x","values":["it's"]}}]`;
    const existingAnnotations = {
      [ALB_ACTION_ANNOTATION]: '{}',
      [buildAnnotationKey('conditions', 'checkout')]: conditions,
      [buildAnnotationKey('transforms', 'checkout')]: '[]',
    };

    const advice = getAdvice(
      withIngressAnnotations(buildIngressWithRules([{ paths: [buildIngressPath('checkout')] }]), existingAnnotations),
    );

    expect(advice).toContain(
      `    ${buildAnnotationKey('conditions', 'checkout-weighted')}: '${conditions.replace("it's", "it''s")}'`,
    );
    expect(advice).toContain(`    ${buildAnnotationKey('transforms', 'checkout-weighted')}: '[]'`);
    expect(getAdvice(buildIngressWithRules([{ paths: [buildIngressPath('checkout')] }]))).not.toContain('conditions');
  });

  test('warns about a path without an action that was added during the rollout, and continues', () => {
    const { world, original } = driver.start(buildAlbSnapshot(buildIngressWithAction(STABLE_ONLY_ACTION)));
    const shifted = driver.set(world, 500, original);
    const added = withUpdatedObject(shifted, buildIngressRef(), {
      ...getSnapshotObject(shifted, buildIngressRef()),
      spec: {
        rules: [
          {
            http: {
              paths: [buildIngressPath('checkout', '/new'), buildIngressPath('checkout', '/', 'use-annotation')],
            },
          },
        ],
      },
    });

    const findings = albRouter.check(driver.read(added), target, original);

    expect(findings.map(({ severity, code }) => [severity, code])).toEqual([['warning', 'route-changed']]);
    expect(formatRouteFindingLine(findings[0])).toMatch(/route-changed .*paths\[0\]/);
    expect(driver.share(driver.set(added, 2000, original), original)).toBe(2000);
  });
});

describe('the text of an ALB action annotation', () => {
  const ODDLY_FORMATTED_ACTION = `{ "Type" : "forward",\n\t"ForwardConfig": {"targetGroups":[ {"servicePort":"80","ServiceName":"checkout"} ]}}`;

  test('restores an oddly formatted action annotation byte for byte', () => {
    const { world, original } = driver.start(buildAlbSnapshot(buildIngressWithAction(ODDLY_FORMATTED_ACTION)));
    const shifted = driver.set(world, 3000, original);

    expect(JSON.parse(readActionText(shifted) ?? '')).toEqual({
      Type: 'forward',
      ForwardConfig: {
        targetGroups: [
          { servicePort: '80', ServiceName: 'checkout', weight: 70 },
          { servicePort: '80', ServiceName: 'checkout-canary', weight: 30 },
        ],
      },
    });
    expect(readActionText(driver.restore(shifted, original))).toBe(ODDLY_FORMATTED_ACTION);
  });

  test('keeps external edits to the action annotation when it removes the canary', () => {
    const { world, original } = driver.start(buildAlbSnapshot(buildIngressWithAction(STABLE_ONLY_ACTION)));
    const shifted = driver.set(world, 3000, original);
    const edited = withUpdatedObject(
      shifted,
      buildIngressRef(),
      withIngressAnnotations(getSnapshotObject(shifted, buildIngressRef()), {
        [ALB_ACTION_ANNOTATION]: (readActionText(shifted) ?? '').replace(
          '"forwardConfig":{',
          '"forwardConfig":{"targetGroupStickinessConfig":{"enabled":false},',
        ),
      }),
    );

    const restored = JSON.parse(readActionText(driver.restore(edited, original)) ?? '');

    expect(restored.forwardConfig.targetGroupStickinessConfig).toEqual({ enabled: false });
    expect(restored.forwardConfig.targetGroups).toEqual([{ serviceName: 'checkout', servicePort: 80 }]);
  });

  test('a weight patch fails if the action annotation changed after it was read', () => {
    const { world, original } = driver.start(buildAlbSnapshot(buildIngressWithAction(STABLE_ONLY_ACTION)));
    const requests = driver.planned(world, 500, original);
    const edited = withUpdatedObject(
      world,
      buildIngressRef(),
      withIngressAnnotations(getSnapshotObject(world, buildIngressRef()), {
        [ALB_ACTION_ANNOTATION]: `${STABLE_ONLY_ACTION} `,
      }),
    );

    expect(requests).toHaveLength(1);
    for (const request of requests) expect(tryApplyRequest(edited, request)).toBeNull();
  });

  test('does not restore a different action from a tampered saved state', () => {
    const { world, original } = driver.start(buildAlbSnapshot(buildIngressWithAction(STABLE_ONLY_ACTION)));
    const shifted = driver.set(world, 3000, original);
    const tamperedState = JSON.parse(JSON.stringify(original).replace('forward', 'fixed-response'));

    expect(JSON.parse(readActionText(driver.restore(shifted, tamperedState)) ?? '').type).toBe('forward');
  });
});

test("a rollback points the canary's target group at stable if stable was removed from the action", () => {
  const { world, original } = driver.start(buildAlbSnapshot(buildIngressWithAction(STABLE_ONLY_ACTION)));
  const shifted = driver.set(world, 3000, original);
  const lost = withUpdatedObject(
    shifted,
    buildIngressRef(),
    withIngressAnnotations(getSnapshotObject(shifted, buildIngressRef()), {
      [ALB_ACTION_ANNOTATION]: buildForwardActionJson([
        { serviceName: 'checkout-canary', servicePort: 80, weight: 30 },
      ]),
    }),
  );

  expect(readActionText(driver.back(lost, original))).toBe(
    buildForwardActionJson([{ serviceName: 'checkout', servicePort: 80, weight: 30 }]),
  );
});

describe('ALB pre-flight findings', () => {
  test('warns about target group stickiness with its duration, only if it is enabled', () => {
    const groups = [{ serviceName: 'checkout', servicePort: 80 }];
    const describeFindings = (stickiness: unknown): string =>
      runCheck(
        buildAlbSnapshot(
          buildIngressWithAction(buildForwardActionJson(groups, { targetGroupStickinessConfig: stickiness })),
        ),
      )
        .map(formatRouteFindingLine)
        .join('\n');

    expect(describeFindings({ enabled: true, durationSeconds: 604_800 })).toMatch(
      /route-version-affinity .*actions\.checkout.*604800/,
    );
    expect(describeFindings({ enabled: false, durationSeconds: 60 })).toBe('');
  });

  test('warns about an Ingress that belongs to an IngressGroup', () => {
    const findings = runCheck(
      buildAlbSnapshot(buildIngressWithAction(STABLE_ONLY_ACTION, { 'alb.ingress.kubernetes.io/group.name': 'shop' })),
    );

    expect(findings.map(({ severity }) => severity)).toEqual(['warning']);
    expect(formatRouteFindingLine(findings[0])).toMatch(/alb-ingress-group .*IngressGroup shop/);
  });

  test.each([
    ['a Service of type ClusterIP', { type: 'ClusterIP' }, {}, {}, 0],
    ['a Service with node ports', { type: 'NodePort' }, {}, {}, 1],
    ['the target type instance', { type: 'NodePort' }, { 'alb.ingress.kubernetes.io/target-type': 'instance' }, {}, 1],
    ['the target type ip', { type: 'NodePort' }, { 'alb.ingress.kubernetes.io/target-type': 'ip' }, {}, 0],
    [
      'the Service’s target type, which overrides the Ingress’s',
      { type: 'LoadBalancer' },
      { 'alb.ingress.kubernetes.io/target-type': 'ip' },
      { 'alb.ingress.kubernetes.io/target-type': 'instance' },
      1,
    ],
  ])(
    'rejects only Services that the ALB reaches through node ports: %s',
    (_name, spec, ingressAnnotations, serviceAnnotations, errorCount) => {
      const findings = runCheck(
        buildAlbSnapshot(buildIngressWithAction(STABLE_ONLY_ACTION, ingressAnnotations), spec, serviceAnnotations),
      );

      expect(findings.filter(({ severity }) => severity === 'error')).toHaveLength(errorCount);
      if (errorCount > 0) expect(findings[0]?.advice).toMatch(/target-type: ip/);
    },
  );
});

test('rejects an action annotation whose JSON is nested too deeply', () => {
  const deep = `{"type":"forward","forwardConfig":{"targetGroups":[]},"a":${'['.repeat(4900)}${']'.repeat(4900)}}`;

  expect(runCheck(buildAlbSnapshot(buildIngressWithAction(deep))).map(({ code }) => code)).toEqual([
    'route-unsupported',
  ]);
});

describe('an action annotation that becomes invalid JSON during the rollout', () => {
  const { world, original } = driver.start(buildAlbSnapshot(buildIngressWithAction(STABLE_ONLY_ACTION)));
  const shifted = driver.set(world, 3000, original);
  const listUnreadable = (text: string) => {
    const broken = withUpdatedObject(
      shifted,
      buildIngressRef(),
      withIngressAnnotations(getSnapshotObject(shifted, buildIngressRef()), { [ALB_ACTION_ANNOTATION]: text }),
    );
    return albRouter.listUnreadableRoutes?.(driver.read(broken), target);
  };

  test('reports an invalid action that names the canary, because the ALB may keep the old weights', () => {
    expect(listUnreadable(`${readActionText(shifted)},`)).toEqual([buildIngressRef()]);
  });

  test('does not report an action as unreadable if it is valid or does not name the canary', () => {
    expect(listUnreadable('{')).toEqual([]);
    expect(listUnreadable(readActionText(shifted) ?? '')).toEqual([]);
  });
});

describe('ALB route auto-detection', () => {
  const listCandidateNames = (...objects: readonly KubeObject[]): readonly string[] =>
    albRouter.selectRoutes(objects, { namespace: 'shop', name: 'checkout' }).map(({ name }) => name);
  const buildIngressWithSpec = (spec: Readonly<Record<string, unknown>>): KubeObject =>
    buildIngressWithRules([{ paths: [buildIngressPath('checkout')] }], spec);

  test('detects an Ingress that routes to the Service and has the class alb or an action', () => {
    expect(listCandidateNames(buildIngressWithAction(STABLE_ONLY_ACTION))).toEqual(['checkout']);
    expect(listCandidateNames(buildIngressWithSpec({ ingressClassName: 'alb' }))).toEqual(['checkout']);
    expect(
      listCandidateNames(withIngressAnnotations(buildIngressWithSpec({}), { 'kubernetes.io/ingress.class': 'alb' })),
    ).toEqual(['checkout']);
    expect(listCandidateNames(buildIngressWithSpec({ ingressClassName: 'nginx' }))).toEqual([]);
    expect(
      listCandidateNames(buildIngressWithAction(buildForwardActionJson([{ serviceName: 'search', servicePort: 80 }]))),
    ).toEqual([]);
  });

  test('ignores an action that no Ingress path uses', () => {
    const unused = withIngressAnnotations(
      buildIngressWithRules([{ paths: [buildIngressPath('search')] }], {
        defaultBackend: buildIngressBackend('legacy'),
      }),
      {
        [ALB_ACTION_ANNOTATION]: STABLE_ONLY_ACTION,
      },
    );

    expect(listCandidateNames(unused)).toEqual([]);
  });
});
