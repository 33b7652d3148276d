import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import {
  createFarmPods,
  DEFAULT_POD_DRAIN_MS,
  drawRequestOutcome,
  type FarmPodManifest,
  type FarmPods,
} from '../e2e/stack/farm/pods.ts';

const IP = '10.244.0.7';

interface PodOptions {
  readonly uid?: string;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly isDeleted?: boolean;
  readonly tag?: string;
  readonly phase?: string;
}

const buildPod = ({
  uid = 'a',
  annotations = {},
  isDeleted = false,
  tag = '1.0',
  phase = 'Running',
}: PodOptions = {}): FarmPodManifest => ({
  metadata: {
    uid,
    name: `checkout-${uid}`,
    namespace: 'shop',
    annotations,
    ...(isDeleted && { deletionTimestamp: '2026-01-01T00:00:00Z' }),
  },
  spec: { containers: [{ image: `registry.example/checkout:${tag}` }] },
  status: { podIP: IP, phase },
});

const isPodServing = (pods: FarmPods): boolean => pods.at(IP)?.stopped === false;

describe('a deleted fake pod', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  test('keeps a deleted pod serving while an EndpointSlice lists it, and for the drain time after that', () => {
    const listed = new Set(['a']);
    const pods = createFarmPods('1', (uid) => listed.has(uid));
    pods.upsert(buildPod());
    pods.upsert(buildPod({ isDeleted: true }));
    vi.advanceTimersByTime(4500);
    pods.remove('a');
    vi.advanceTimersByTime(2 * DEFAULT_POD_DRAIN_MS);
    expect(isPodServing(pods)).toBe(true);

    listed.clear();
    vi.advanceTimersByTime(DEFAULT_POD_DRAIN_MS - 500);
    expect(isPodServing(pods)).toBe(true);
    vi.advanceTimersByTime(1000);
    expect(isPodServing(pods)).toBe(false);
  });

  test('stops a deleted pod after its `farm/drain` time, even if an EndpointSlice still lists it', () => {
    const pods = createFarmPods('1', () => true);
    const annotations = { 'farm/drain': '1s' };
    pods.upsert(buildPod({ annotations }));
    pods.upsert(buildPod({ annotations, isDeleted: true }));
    expect(isPodServing(pods)).toBe(true);
    vi.advanceTimersByTime(1100);
    expect(isPodServing(pods)).toBe(false);
  });

  test('stops a draining pod when a new pod gets its IP', () => {
    const pods = createFarmPods('1', () => true);
    pods.upsert(buildPod());
    const oldPod = pods.at(IP);
    pods.upsert(buildPod({ isDeleted: true }));
    pods.remove('a');
    pods.upsert(buildPod({ uid: 'b' }));
    expect([oldPod?.stopped, pods.at(IP)?.uid, isPodServing(pods)]).toEqual([true, 'b', true]);
  });
});

test('runs a fake pod as soon as it has an IP, unless its container crashes or has completed', () => {
  const isRunning = (options: PodOptions): boolean | undefined => {
    const pods = createFarmPods('1', () => false);
    pods.upsert(buildPod(options));
    return pods.at(IP)?.running;
  };
  expect(isRunning({ phase: 'Pending' })).toBe(true);
  expect(isRunning({ phase: 'Pending', tag: '2.0-crash' })).toBe(false);
  expect(isRunning({ phase: 'Succeeded' })).toBe(false);
});

test("seeds request failures with the `farm/seed` annotation, or otherwise with the stack's seed", () => {
  const drawFailurePattern = (stackSeed: string, annotations: Readonly<Record<string, string>> = {}): string => {
    const pods = createFarmPods(stackSeed, () => false);
    pods.upsert(buildPod({ tag: '1.0-bad50', annotations }));
    const onlyPod = pods.all()[0];
    return Array.from({ length: 50 }, () => (onlyPod && drawRequestOutcome(onlyPod).fails ? 'x' : '.')).join('');
  };
  expect(drawFailurePattern('1')).toBe(drawFailurePattern('1'));
  expect(drawFailurePattern('1')).not.toBe(drawFailurePattern('2'));
  expect(drawFailurePattern('2', { 'farm/seed': '1' })).toBe(drawFailurePattern('1'));
});
