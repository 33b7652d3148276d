import { describe, expect, test } from 'vitest';
import { isRolloutOfSameRelease } from '../../../src/commands/recovery.ts';
import { hashManifestTemplate } from '../../../src/kube/objects/manifest.ts';
import { aManifest, POD_TEMPLATE } from '../../fakes/manifest.ts';
import { aSpec } from '../../fakes/spec.ts';
import { aPlan as corePlan } from '../rollout/plan.ts';

const { manifest: _manifest, ...target } = corePlan().target;
const IMAGES = { plan: { ...corePlan(), target } };
const WHOLE = { plan: { ...corePlan(), target: { ...target, template: POD_TEMPLATE } } };
const WRITTEN = {
  plan: { ...WHOLE.plan, target: { ...WHOLE.plan.target, manifest: hashManifestTemplate(aManifest()) } },
};

describe('a run that finds an open rollout', () => {
  test('by the same manifest goes on with it, whatever else is in the file', () => {
    const again = aSpec({ images: [], manifest: aManifest({ replicas: 9 }) });
    const other = aManifest({ template: { ...POD_TEMPLATE, metadata: { labels: { app: 'checkout', v: '3' } } } });

    expect(isRolloutOfSameRelease(again, WRITTEN)).toBe(true);
    expect(isRolloutOfSameRelease(aSpec({ images: [], manifest: other }), WRITTEN)).toBe(false);
  });

  test('by the same images goes on with it, however they are spelt', () => {
    const images = [{ container: null, image: 'docker.io/acme/checkout:2' }];
    const open = (image: string) => ({
      plan: { ...IMAGES.plan, target: { ...IMAGES.plan.target, images: [{ container: 'app', image }] } },
    });

    expect(isRolloutOfSameRelease(aSpec({ images }), open('acme/checkout:2'))).toBe(true);
    expect(isRolloutOfSameRelease(aSpec({ images }), open('acme/checkout:1'))).toBe(false);
  });

  test('by the same image in several registries goes on with the one that was released', () => {
    const images = ['ghcr.io/acme/checkout:2', 'acme/checkout:2'].map((image) => ({ container: null, image }));
    const open = (image: string) => ({
      plan: { ...IMAGES.plan, target: { ...IMAGES.plan.target, images: [{ container: 'app', image }] } },
    });

    expect(isRolloutOfSameRelease(aSpec({ images }), open('acme/checkout:2'))).toBe(true);
    expect(isRolloutOfSameRelease(aSpec({ images }), open('acme/checkout:1'))).toBe(false);
  });

  test('takes no other kind of release for its own', () => {
    const images = aSpec({ images: target.images });
    const manifest = aSpec({ images: [], manifest: aManifest() });
    const rollback = aSpec({ command: 'rollback', images: [] });

    expect([IMAGES, WHOLE, WRITTEN].map((open) => isRolloutOfSameRelease(images, open))).toEqual([true, false, false]);
    expect([IMAGES, WHOLE, WRITTEN].map((open) => isRolloutOfSameRelease(manifest, open))).toEqual([
      false,
      false,
      true,
    ]);
    expect([IMAGES, WHOLE, WRITTEN].map((open) => isRolloutOfSameRelease(rollback, open))).toEqual([
      false,
      true,
      false,
    ]);
  });
});
