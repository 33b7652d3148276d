import { describe, expect, test } from 'vitest';
import { routers } from '../../../../src/adapters/routers/index.ts';
import { type Finding, reportTo } from '../../../../src/base/findings/finding.ts';
import type { HeaderRouting } from '../../../../src/base/model/traffic.ts';
import { applyPreviewMirrorAndStickyInputs } from '../../../../src/preflight/routes/preview.ts';
import { UNGATED_ROLLOUT_POLICY } from '../../../fakes/rollout-policy.ts';
import { buildRouterTarget } from '../../adapters/routers/routes.ts';
import { stringContainingInOrder } from '../input.ts';

const preview = { kind: 'header', name: 'x-canary', value: 'always' } as const;
const previewPod = {
  deployment: 'preview-checkout',
  service: 'preview-checkout',
  labelOverrides: { app: 'preview-checkout' },
};

const checkPreviewOrMirror = (
  name: string,
  target: Parameters<typeof buildRouterTarget>[1],
  mirror?: number,
  headerRouting: HeaderRouting = preview,
) => {
  const router = routers.find((candidate) => candidate.name === name);
  if (router === undefined) throw new Error(`there is no router ${name}`);
  const spec = mirror === undefined ? { preview: headerRouting } : { mirror };
  const findings: Finding[] = [];
  const result = applyPreviewMirrorAndStickyInputs(
    buildRouterTarget([], target),
    {
      ...spec,
      policy: UNGATED_ROLLOUT_POLICY,
      timeoutMs: 60_000,
      clusterOptions: { allow: [], copiedKinds: [], promoteAt: 'all-traffic' },
      metrics: [{ preset: 'auto' }],
    },
    router,
    routers,
    reportTo(findings),
  );
  return { target: result, findings };
};

describe('pre-flight checks for `preview`', () => {
  test('gives a preview its own pod if the router supports that', () => {
    const { target, findings } = checkPreviewOrMirror('istio', {
      preview: { headerRouting: preview, pod: previewPod },
    });

    expect(findings).toEqual([]);
    expect(target.preview?.pod).toEqual(previewPod);
  });

  test.each(['openshift', 'replicas'])('rejects a preview with %s, and lists the routers that support it', (name) => {
    const [finding] = checkPreviewOrMirror(name, { preview: { headerRouting: preview, pod: previewPod } }).findings;

    expect(finding).toMatchObject({
      rule: 'preview-unsupported',
      message: stringContainingInOrder(name, 'x-canary: always'),
    });
    expect(finding?.advice).toMatch(/: `gateway-api`, `istio`/);
  });

  test.each([
    ['alb', 'regex', false],
    ['smi', 'prefix', true],
  ] as const)('rejects %s with a %s, and lists the routers that have it', (name, type, listsAlb) => {
    const headerRouting = { ...preview, pattern: { type, text: 'always' } };
    const { findings } = checkPreviewOrMirror(
      name,
      { preview: { headerRouting, pod: previewPod } },
      undefined,
      headerRouting,
    );

    expect(findings).toMatchObject([{ rule: 'preview-unsupported', advice: expect.stringContaining('`nginx`') }]);
    expect(findings[0]?.advice?.includes('`alb`')).toBe(listsAlb);
  });

  test('rejects a preview for a Knative Service instead of ignoring it', () => {
    expect(checkPreviewOrMirror('knative', {}).findings).toMatchObject([
      { severity: 'error', code: 'route-unsupported' },
    ]);
  });

  test("requires `allow: counted-preview` if the canary's pods serve the preview", () => {
    const { target, findings } = checkPreviewOrMirror('nginx', {
      preview: { headerRouting: preview, pod: previewPod },
    });

    expect(findings).toMatchObject([{ rule: 'preview-counted', severity: 'error', allow: 'counted-preview' }]);
    expect(target.preview).toEqual({ headerRouting: preview, pod: null });
  });
});

describe('pre-flight checks for `mirror`', () => {
  test('requires `allow: repeated-requests` for mirroring, and lists the routers that support it', () => {
    expect(checkPreviewOrMirror('istio', {}, 2000)).toMatchObject({
      target: { mirrorsRequests: true },
      findings: [{ severity: 'error', allow: 'repeated-requests' }],
    });
    expect(checkPreviewOrMirror('traefik', {}, 2000).findings[0]).toMatchObject({
      rule: 'mirror-unsupported',
      advice: expect.stringMatching(/: `gateway-api`, `istio`\.$/),
    });
  });
});
