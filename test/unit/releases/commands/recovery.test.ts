import { describe, expect, test } from 'vitest';
import { hashManifestTemplate } from '../../../../src/base/kube/manifest.ts';
import { isRolloutOfSameRelease } from '../../../../src/releases/commands/recovery.ts';
import { buildTestManifest, MANIFEST_POD_TEMPLATE } from '../../../fakes/manifest.ts';
import { buildTestSpec } from '../../../fakes/spec.ts';
import { buildThreeStepPlan } from '../../core/rollout/plan.ts';

const { manifestHash: _manifest, ...target } = buildThreeStepPlan().target;
const IMAGE_ROLLOUT = { plan: { ...buildThreeStepPlan(), target } };
const TEMPLATE_ROLLOUT = { plan: { ...buildThreeStepPlan(), target: { ...target, template: MANIFEST_POD_TEMPLATE } } };
const MANIFEST_ROLLOUT = {
  plan: {
    ...TEMPLATE_ROLLOUT.plan,
    target: { ...TEMPLATE_ROLLOUT.plan.target, manifestHash: hashManifestTemplate(buildTestManifest()) },
  },
};

describe('isRolloutOfSameRelease', () => {
  test("matches an open rollout by the manifest's pod template, and ignores the rest of the file", () => {
    const sameTemplateSpec = buildTestSpec({ images: [], manifest: buildTestManifest({ replicas: 9 }) });
    const otherManifest = buildTestManifest({
      template: { ...MANIFEST_POD_TEMPLATE, metadata: { labels: { app: 'checkout', v: '3' } } },
    });

    expect(isRolloutOfSameRelease(sameTemplateSpec, MANIFEST_ROLLOUT)).toBe(true);
    expect(isRolloutOfSameRelease(buildTestSpec({ images: [], manifest: otherManifest }), MANIFEST_ROLLOUT)).toBe(
      false,
    );
  });

  test('matches an open rollout of the same image, with or without `docker.io/`', () => {
    const images = [{ container: null, image: 'docker.io/acme/checkout:2' }];
    const buildOpenRollout = (image: string) => ({
      plan: { ...IMAGE_ROLLOUT.plan, target: { ...IMAGE_ROLLOUT.plan.target, images: [{ container: 'app', image }] } },
    });

    expect(isRolloutOfSameRelease(buildTestSpec({ images }), buildOpenRollout('acme/checkout:2'))).toBe(true);
    expect(isRolloutOfSameRelease(buildTestSpec({ images }), buildOpenRollout('acme/checkout:1'))).toBe(false);
  });

  test('matches an open rollout of one of several registry copies of the image', () => {
    const images = ['ghcr.io/acme/checkout:2', 'acme/checkout:2'].map((image) => ({ container: null, image }));
    const buildOpenRollout = (image: string) => ({
      plan: { ...IMAGE_ROLLOUT.plan, target: { ...IMAGE_ROLLOUT.plan.target, images: [{ container: 'app', image }] } },
    });

    expect(isRolloutOfSameRelease(buildTestSpec({ images }), buildOpenRollout('acme/checkout:2'))).toBe(true);
    expect(isRolloutOfSameRelease(buildTestSpec({ images }), buildOpenRollout('acme/checkout:1'))).toBe(false);
  });

  test.each<[string, object, object[]]>([
    ['another workload kind', { workloadAdapter: 'knative' }, []],
    ['one more Deployment', { groupDeployments: [target.deployment, 'api'] }, []],
    ['one image fewer', {}, [{ container: 'proxy', image: 'proxy:2' }]],
  ])('does not match an open rollout to a release of %s', (_, fields, otherImages) => {
    const spec = { ...buildTestSpec({ images: target.images }), ...fields };
    const plan = { target: { ...target, images: [...target.images, ...otherImages] } };

    expect(isRolloutOfSameRelease(spec, { plan } as never)).toBe(false);
  });

  test('does not match an open rollout of another kind of release (image, manifest or rollback)', () => {
    const images = buildTestSpec({ images: target.images });
    const manifest = buildTestSpec({ images: [], manifest: buildTestManifest() });
    const rollback = buildTestSpec({ command: 'rollback', images: [] });

    expect(
      [IMAGE_ROLLOUT, TEMPLATE_ROLLOUT, MANIFEST_ROLLOUT].map((rollout) => isRolloutOfSameRelease(images, rollout)),
    ).toEqual([true, false, false]);
    expect(
      [IMAGE_ROLLOUT, TEMPLATE_ROLLOUT, MANIFEST_ROLLOUT].map((rollout) => isRolloutOfSameRelease(manifest, rollout)),
    ).toEqual([false, false, true]);
    expect(
      [IMAGE_ROLLOUT, TEMPLATE_ROLLOUT, MANIFEST_ROLLOUT].map((rollout) => isRolloutOfSameRelease(rollback, rollout)),
    ).toEqual([false, true, false]);
  });
});
