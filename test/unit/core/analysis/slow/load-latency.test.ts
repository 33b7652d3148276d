// Simulates six minutes of generated requests through a noisy proxy. The first 30 s are left out, as in a release.

import { expect, test } from 'vitest';
import type { LoadLatency, LoadRequestResult } from '../../../../../src/base/model/load.ts';
import { addLatencyRound, findLoadSlowdown } from '../../../../../src/core/analysis/questions/speed/load-latency.ts';
import { createRandomStream } from '../../../../sandbox/random.ts';

/** Returns the canary's latency as a multiple of stable's, for a pod of this age in seconds. */
type Slowness = (age: number) => number;

const RESPONSE = { kind: 'response', status: 200, bytes: 1 } as const;

/** The app takes about 40 ms, with a log-normal spread. The proxy adds 10 ms, and up to 500 ms to 2% of requests. */
const drawLatency = (random: () => number, factor: number): number => {
  const normal = Math.sqrt(-2 * Math.log(1 - random())) * Math.cos(2 * Math.PI * random());
  return factor * 40 * Math.exp(0.6 * normal) + 10 + (random() < 0.02 ? 500 * random() : 0);
};

/** Returns the second in which the canary fails, or null. Its pods start at the seconds in `podStarts`. */
const findFailureTime = (slowness: Slowness, seed: number, podStarts = [0]): number | null => {
  const random = createRandomStream(seed);
  let latency: LoadLatency | undefined;
  for (let second = 30; second < 360; second += 1) {
    const ages = podStarts.map((start) => second - start).filter((age) => age >= 30);
    const results: LoadRequestResult[] = [];
    for (let slot = 0; slot < 5; slot += 1) {
      const age = ages[(5 * second + slot) % ages.length] ?? 0;
      const [canaryMs, stableMs] = [drawLatency(random, slowness(age)), drawLatency(random, 1)];
      results.push(
        { requestIndex: 0, response: RESPONSE, version: 'canary', latencyMs: canaryMs, podAgeMs: age * 1_000 },
        { requestIndex: 0, response: RESPONSE, version: 'stable', latencyMs: stableMs, podAgeMs: Infinity },
      );
    }
    latency = addLatencyRound(latency, results, second * 1_000);
    if (findLoadSlowdown(latency?.windows ?? [])?.kind === 'lasting') return second;
  }
  return null;
};

const listFailureTimes = (releases: number, slowness: Slowness, podStarts?: number[]): readonly number[] =>
  Array.from({ length: releases }, (_, index) => findFailureTime(slowness, index + 1, podStarts) ?? []).flat();

const warmUpLikeJvm: Slowness = (age) => 1 + 2 * Math.exp(-age / 100);

test.each<[string, Slowness]>([
  ['is equal', () => 1],
  ['is three times as slow for its first 45 s', (age) => (age < 45 ? 3 : 1)],
  ['warms up like a JVM', warmUpLikeJvm],
])('fails at most 1 of 400 releases of a version that %s', (_story, slowness) => {
  expect(listFailureTimes(400, slowness).length).toBeLessThanOrEqual(1);
});

test('does not take cold pods that join later for a slowdown', () => {
  expect(listFailureTimes(20, warmUpLikeJvm, [0, 150, 150, 150, 150])).toEqual([]);
});

test.each<[string, Slowness, number]>([
  ['is twice as slow', () => 2, 360],
  ['is three times as slow', () => 3, 360],
  ['stays three times as slow after a cold start', (age) => (age < 45 ? 6 : 3), 360],
  ['is ten times as slow', () => 10, 60],
  ['becomes ten times as slow after 250 s', (age) => (age > 250 ? 10 : 1), 280],
])('fails each of 20 releases of a version that %s', (_story, slowness, maxSeconds) => {
  expect(listFailureTimes(20, slowness).filter((second) => second <= maxSeconds)).toHaveLength(20);
});
