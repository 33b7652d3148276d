import { describe, expect, test } from 'vitest';
import { withPreviewAndMirror } from '../../../src/preflight/preview.ts';
import { routers } from '../../../src/routers/index.ts';
import { targetOf } from '../routers/routes.ts';
import { naming } from './input.ts';

const preview = { kind: 'header', name: 'x-canary', value: 'always' } as const;
const own = { deployment: 'preview-checkout', service: 'preview-checkout', relabel: { app: 'preview-checkout' } };

const seenBy = (name: string, target: Parameters<typeof targetOf>[1], mirror?: number) => {
  const router = routers.find((one) => one.name === name);
  if (router === undefined) throw new Error(`there is no router ${name}`);
  const spec = mirror === undefined ? { preview } : { mirror };
  return withPreviewAndMirror(
    targetOf([], target),
    {
      ...spec,
      timeoutMs: 60_000,
      surroundings: { allow: [], copy: [], promoteAt: 'all-traffic' },
      metrics: [{ preset: 'auto' }],
    },
    router,
    routers,
  );
};

describe('a preview', () => {
  test('has a pod of its own where the router can lead there', () => {
    const { target, findings } = seenBy('istio', { preview: { cohort: preview, own } });

    expect(findings).toEqual([]);
    expect(target.preview?.own).toEqual(own);
  });

  test.each(['openshift', 'replicas'])('is refused with %s, and the routers that can are named', (name) => {
    const [finding] = seenBy(name, { preview: { cohort: preview, own } }).findings;

    expect(finding).toMatchObject({ rule: 'preview-unsupported', message: naming(name, 'x-canary: always') });
    expect(finding?.advice).toMatch(/: `gateway-api`, `istio`/);
  });

  test('is refused for a Service of Knative, instead of being left out in silence', () => {
    expect(seenBy('knative', {}).findings).toMatchObject([{ severity: 'error', code: 'route-unsupported' }]);
  });

  test('has to be allowed where the pods of the canary answer testers', () => {
    const { target, findings } = seenBy('nginx', { preview: { cohort: preview, own } });

    expect(findings).toMatchObject([{ severity: 'error', allow: 'counted-preview' }]);
    expect(target.preview).toEqual({ cohort: preview, own: null });
  });
});

describe('copies of requests', () => {
  test('have to be allowed, and are refused where the router makes none', () => {
    expect(seenBy('istio', {}, 2000)).toMatchObject({
      target: { mirrors: true },
      findings: [{ severity: 'error', allow: 'repeated-requests' }],
    });
    expect(seenBy('traefik', {}, 2000).findings[0]?.advice).toMatch(/: `gateway-api`, `istio`\.$/);
  });
});
