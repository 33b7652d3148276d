import { describe, expect, test } from 'vitest';
import type { Observation, VersionStatus } from '../../../../../src/base/model/observation.ts';
import {
  findDriftedStableImage,
  withUncomparedDigestWarnings,
} from '../../../../../src/core/rollout/machine/tag-drift.ts';
import { buildTestObservation, buildTestRollout } from '../../../../fakes/rollout.ts';

type PlatformsByImageId = Readonly<Record<string, string | null>>;

/** Builds the status of a version that runs these image IDs, each on its space-separated platforms. */
const buildVersionStatus = (platformsByImageId: PlatformsByImageId): VersionStatus => {
  const imagePlatforms = Object.entries(platformsByImageId).flatMap(([id, platforms]) =>
    (platforms?.split(' ') ?? []).map((platform) => ({ id, platform })),
  );
  const base = buildTestObservation().stable;
  if (base === null) throw new Error('the fake has no stable');
  return {
    ...base,
    imageIds: Object.keys(platformsByImageId),
    ...(imagePlatforms.length === 0 ? {} : { platforms: imagePlatforms }),
  };
};

const buildObservation = (stable: PlatformsByImageId, canary: PlatformsByImageId): Observation =>
  buildTestObservation({ stable: buildVersionStatus(stable), canary: buildVersionStatus(canary) });

describe('findDriftedStableImage', () => {
  test.each([
    ['is the same', { one: null }, { one: null }],
    ['is the same on several platforms', { one: 'amd64', two: 'arm64' }, { one: 'amd64', two: 'arm64' }],
    ['has one digest for all platforms', { one: 'amd64 arm64' }, { one: 'amd64' }],
    ['also ran on a platform that the canary did not', { one: 'amd64', two: 'arm64' }, { one: 'amd64' }],
    ['has no known digest', {}, { one: null }],
    ['cannot be compared, because the canary’s digest is unknown', { one: null }, {}],
  ])('reports no tag drift if stable’s image %s', (_, stable, canary) => {
    expect(findDriftedStableImage(buildObservation(stable, canary))).toBeNull();
  });

  test.each([
    ['no platform is known', { two: null }, { one: null }],
    ['it ran on the canary’s platform', { one: 'amd64', two: 'amd64' }, { one: 'amd64' }],
    ['it ran on the canary’s platform among others', { two: 'amd64 arm64' }, { one: 'arm64' }],
    ['its own platform is not known', { two: null }, { one: 'amd64' }],
    ['some canary pods ran on an unknown platform', { two: 'arm64' }, { one: 'amd64', three: null }],
  ])('reports tag drift if stable runs a different image and %s', (_, stable, canary) => {
    expect(findDriftedStableImage(buildObservation(stable, canary))).toBe('two');
  });

  test.each([
    ['the analysed image', ['one', 'two'], null],
    ['another image', ['two', 'three'], 'two'],
  ])('follows a node that lists stable’s digest as an alias of %s', (_, aliases, drifted) => {
    const stable = { ...buildVersionStatus({ two: null }), imageIdAliases: [aliases] };

    expect(findDriftedStableImage(buildTestObservation({ stable }), { imageIds: ['one'] })).toBe(drifted);
  });
});

describe('the forms in which nodes report an image ID', () => {
  const [DIGEST, OTHER_DIGEST] = [`sha256:${'ab12'.repeat(16)}`, `sha256:${'cd34'.repeat(16)}`];

  test.each([
    ['another repository', `docker.io/acme/checkout@${DIGEST}`, `ghcr.io/acme/checkout@${DIGEST}`],
    ['a mirror with a port', `mirror.example:5000/checkout@${DIGEST}`, `ghcr.io/acme/checkout@${DIGEST}`],
    [
      'the docker-pullable:// form in older saved states',
      `docker-pullable://ghcr.io/acme/checkout@${DIGEST}`,
      `ghcr.io/acme/checkout@${DIGEST}`,
    ],
    ['no repository name', `docker://${DIGEST}`, DIGEST],
    ['a digest without its sha256: prefix', DIGEST.slice('sha256:'.length), DIGEST],
    ['an image ID that equals the manifest digest', DIGEST, `ghcr.io/acme/checkout@${DIGEST}`],
  ])('treats the same digest as the same image: %s', (_, stable, canary) => {
    expect(findDriftedStableImage(buildObservation({ [stable]: 'amd64' }, { [canary]: 'amd64' }))).toBeNull();
    expect(findDriftedStableImage(buildObservation({ [canary]: null }, { [stable]: null }))).toBeNull();
  });

  test.each([
    ['the same repository', `ghcr.io/acme/checkout@${OTHER_DIGEST}`, `ghcr.io/acme/checkout@${DIGEST}`],
    ['different repositories', `docker.io/acme/checkout@${OTHER_DIGEST}`, `ghcr.io/acme/checkout@${DIGEST}`],
    ['no repository name', `docker://${OTHER_DIGEST}`, DIGEST],
  ])('detects a different digest: %s', (_, stable, canary) => {
    expect(findDriftedStableImage(buildObservation({ [stable]: null }, { [canary]: null }))).toBe(stable);
  });

  test('warns instead of comparing if one node reports a manifest digest and another a bare image ID', () => {
    const [named, bare] = [`ghcr.io/acme/checkout@${DIGEST}`, OTHER_DIGEST];
    const readyStage = { ...buildTestRollout().stage, name: 'stable-ready' } as const;
    const observation = buildObservation({ [bare]: 'amd64' }, { [named]: 'amd64' });

    expect(findDriftedStableImage(observation)).toBeNull();
    expect(
      withUncomparedDigestWarnings(buildTestRollout({ stage: readyStage, observation, record: { warnings: [] } }))
        .record.warnings,
    ).toEqual([
      `Image digests were not compared because the canary's nodes report a different kind of digest: ${bare} (amd64)`,
    ]);
    expect(findDriftedStableImage(buildObservation({ [bare]: null }, { [named]: null, [DIGEST]: null }))).toBe(bare);
  });
});

describe('an image on a platform that the canary never ran on', () => {
  const stage = { ...buildTestRollout().stage, name: 'stable-ready' } as const;
  const buildStableReadyRollout = (stable: PlatformsByImageId, canary: PlatformsByImageId) =>
    buildTestRollout({ stage, observation: buildObservation(stable, canary), record: { warnings: [] } });

  test('warns once, when stable is ready, about an image on a platform that the canary never ran on', () => {
    const warned = withUncomparedDigestWarnings(
      buildStableReadyRollout({ one: 'amd64', two: 'arm64' }, { one: 'amd64' }),
    );

    expect(warned.record.warnings).toEqual([expect.stringMatching(/\btwo \(arm64\)/)]);
    expect(withUncomparedDigestWarnings(warned)).toBe(warned);
  });

  test('does not warn about uncompared digests at other stages, or if all images were compared', () => {
    const bake = {
      ...buildStableReadyRollout({ one: 'amd64', two: 'arm64' }, { one: 'amd64' }),
      stage: { ...stage, name: 'bake' },
    } as const;
    const compared = buildStableReadyRollout({ one: 'amd64' }, { one: 'amd64' });

    expect(withUncomparedDigestWarnings(bake)).toBe(bake);
    expect(withUncomparedDigestWarnings(compared)).toBe(compared);
  });
});
