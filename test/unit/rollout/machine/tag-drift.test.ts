import { describe, expect, test } from 'vitest';
import type { Observation, VersionStatus } from '../../../../src/model/observation.ts';
import { findDriftedStableImage, withUncomparedDigestWarnings } from '../../../../src/rollout/machine/tag-drift.ts';
import { anObservation, aRollout } from '../../../fakes/rollout.ts';

type Ran = Readonly<Record<string, string | null>>;

/** An arm that runs these images, each where it says. */
const arm = (ran: Ran): VersionStatus => {
  const known = Object.entries(ran).flatMap(([id, platforms]) =>
    (platforms?.split(' ') ?? []).map((platform) => ({ id, platform })),
  );
  const base = anObservation().stable;
  if (base === null) throw new Error('the fake has no stable');
  return { ...base, imageIds: Object.keys(ran), ...(known.length === 0 ? {} : { platforms: known }) };
};

const look = (stable: Ran, canary: Ran): Observation => anObservation({ stable: arm(stable), canary: arm(canary) });

describe('the image of the updated stable', () => {
  test.each([
    ['is the same', { one: null }, { one: null }],
    ['is the same on several platforms', { one: 'amd64', two: 'arm64' }, { one: 'amd64', two: 'arm64' }],
    ['has one name for all platforms', { one: 'amd64 arm64' }, { one: 'amd64' }],
    ['ran where the canary never did', { one: 'amd64', two: 'arm64' }, { one: 'amd64' }],
    ['is not told', {}, { one: null }],
    ['cannot be compared, as the canary’s is not told', { one: null }, {}],
  ])('has not moved where it %s', (_, stable, canary) => {
    expect(findDriftedStableImage(look(stable, canary))).toBeNull();
  });

  test.each([
    ['no platform is known', { two: null }, { one: null }],
    ['it ran on the canary’s platform', { one: 'amd64', two: 'amd64' }, { one: 'amd64' }],
    ['it ran on the canary’s platform among others', { two: 'amd64 arm64' }, { one: 'arm64' }],
    ['its own platform is not known', { two: null }, { one: 'amd64' }],
    ['some of the canary’s may have run anywhere', { two: 'arm64' }, { one: 'amd64', three: null }],
  ])('has moved where it is another and %s', (_, stable, canary) => {
    expect(findDriftedStableImage(look(stable, canary))).toBe('two');
  });
});

describe('the name that a node has for an image', () => {
  const [D, OTHER] = [`sha256:${'ab12'.repeat(16)}`, `sha256:${'cd34'.repeat(16)}`];

  test.each([
    ['another repository', `docker.io/acme/checkout@${D}`, `ghcr.io/acme/checkout@${D}`],
    ['a mirror with a port', `mirror.example:5000/checkout@${D}`, `ghcr.io/acme/checkout@${D}`],
    ['the form that older states have', `docker-pullable://ghcr.io/acme/checkout@${D}`, `ghcr.io/acme/checkout@${D}`],
    ['no name at all', `docker://${D}`, D],
    ['a bare number', D.slice('sha256:'.length), D],
    ['the image’s own id, which is its manifest’s', D, `ghcr.io/acme/checkout@${D}`],
  ])('does not matter: %s', (_, stable, canary) => {
    expect(findDriftedStableImage(look({ [stable]: 'amd64' }, { [canary]: 'amd64' }))).toBeNull();
    expect(findDriftedStableImage(look({ [canary]: null }, { [stable]: null }))).toBeNull();
  });

  test.each([
    ['one name', `ghcr.io/acme/checkout@${OTHER}`, `ghcr.io/acme/checkout@${D}`],
    ['two names', `docker.io/acme/checkout@${OTHER}`, `ghcr.io/acme/checkout@${D}`],
    ['no name', `docker://${OTHER}`, D],
  ])('does not hide another digest: %s', (_, stable, canary) => {
    expect(findDriftedStableImage(look({ [stable]: null }, { [canary]: null }))).toBe(stable);
  });

  test('leaves nothing to compare where one node tells the manifest’s digest and another the image’s own', () => {
    const [named, bare] = [`ghcr.io/acme/checkout@${D}`, OTHER];
    const rollout = { ...aRollout().stage, name: 'stable-ready' } as const;
    const seen = look({ [bare]: 'amd64' }, { [named]: 'amd64' });

    expect(findDriftedStableImage(seen)).toBeNull();
    expect(
      withUncomparedDigestWarnings(aRollout({ stage: rollout, observation: seen, warnings: [] })).warnings,
    ).toEqual([
      `Image digests were not compared because the canary's nodes report a different kind of digest: ${bare} (amd64)`,
    ]);
    expect(findDriftedStableImage(look({ [bare]: null }, { [named]: null, [D]: null }))).toBe(bare);
  });
});

describe('an image on a platform that the canary never ran on', () => {
  const stage = { ...aRollout().stage, name: 'stable-ready' } as const;
  const ready = (stable: Ran, canary: Ran) => aRollout({ stage, observation: look(stable, canary), warnings: [] });

  test('is told once when stable is ready', () => {
    const told = withUncomparedDigestWarnings(ready({ one: 'amd64', two: 'arm64' }, { one: 'amd64' }));

    expect(told.warnings).toEqual([expect.stringMatching(/\btwo \(arm64\)/)]);
    expect(withUncomparedDigestWarnings(told)).toBe(told);
  });

  test('is told at no other stage, and not of images that were compared', () => {
    const bake = {
      ...ready({ one: 'amd64', two: 'arm64' }, { one: 'amd64' }),
      stage: { ...stage, name: 'bake' },
    } as const;
    const compared = ready({ one: 'amd64' }, { one: 'amd64' });

    expect(withUncomparedDigestWarnings(bake)).toBe(bake);
    expect(withUncomparedDigestWarnings(compared)).toBe(compared);
  });
});
