import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { createPods, type Manifest, nextOutcome, type Pods, PROXIES_MS } from '../farm/pods.ts';

const IP = '10.244.0.7';

interface Traits {
  readonly uid?: string;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly isDeleted?: boolean;
  readonly tag?: string;
  readonly phase?: string;
}

const pod = ({
  uid = 'a',
  annotations = {},
  isDeleted = false,
  tag = '1.0',
  phase = 'Running',
}: Traits = {}): Manifest => ({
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

const answers = (pods: Pods): boolean => pods.at(IP)?.stopped === false;

describe('a deleted pod', () => {
  beforeEach(() => void vi.useFakeTimers());
  afterEach(() => void vi.useRealTimers());

  test('answers as long as a Service leads to it, and until the proxies have heard that none does', () => {
    const listed = new Set(['a']);
    const pods = createPods('1', (uid) => listed.has(uid));
    pods.upsert(pod());
    pods.upsert(pod({ isDeleted: true }));
    vi.advanceTimersByTime(4500);
    pods.remove('a');
    vi.advanceTimersByTime(2 * PROXIES_MS);
    expect(answers(pods)).toBe(true);

    listed.clear();
    vi.advanceTimersByTime(PROXIES_MS - 500);
    expect(answers(pods)).toBe(true);
    vi.advanceTimersByTime(1000);
    expect(answers(pods)).toBe(false);
  });

  test('stops when its template says so, whoever still sends to it', () => {
    const pods = createPods('1', () => true);
    const annotations = { 'farm/drain': '1s' };
    pods.upsert(pod({ annotations }));
    pods.upsert(pod({ annotations, isDeleted: true }));
    expect(answers(pods)).toBe(true);
    vi.advanceTimersByTime(1100);
    expect(answers(pods)).toBe(false);
  });

  test('gives up its connections to the pod that gets its address', () => {
    const pods = createPods('1', () => true);
    pods.upsert(pod());
    const old = pods.at(IP);
    pods.upsert(pod({ isDeleted: true }));
    pods.remove('a');
    pods.upsert(pod({ uid: 'b' }));
    expect([old?.stopped, pods.at(IP)?.uid, answers(pods)]).toEqual([true, 'b', true]);
  });
});

test('a pod answers from its address on, unless its container crashes or has ended', () => {
  const runs = (traits: Traits): boolean | undefined => {
    const pods = createPods('1', () => false);
    pods.upsert(pod(traits));
    return pods.at(IP)?.running;
  };
  expect(runs({ phase: 'Pending' })).toBe(true);
  expect(runs({ phase: 'Pending', tag: '2.0-crash' })).toBe(false);
  expect(runs({ phase: 'Succeeded' })).toBe(false);
});

test('requests follow the seed of the template, and else that of the stack', () => {
  const failures = (stackSeed: string, annotations: Readonly<Record<string, string>> = {}): string => {
    const pods = createPods(stackSeed, () => false);
    pods.upsert(pod({ tag: '1.0-bad50', annotations }));
    const only = pods.all()[0];
    return Array.from({ length: 50 }, () => (only && nextOutcome(only).fails ? 'x' : '.')).join('');
  };
  expect(failures('1')).toBe(failures('1'));
  expect(failures('1')).not.toBe(failures('2'));
  expect(failures('2', { 'farm/seed': '1' })).toBe(failures('1'));
});
