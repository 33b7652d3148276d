import { type ActionRun, formatLogTail, startAction } from '../harness/action.ts';
import { type AuditEvent, readAuditEvents, selectWriteEvents } from '../harness/audit.ts';
import { expectClusterRestored, expectNoLostRequests, expectRunStatus, expectStablePromoted } from '../harness/case.ts';
import type { CrashPoint } from '../harness/crash-proxy.ts';
import { NEW_VERSION_IMAGE, prepareWatchedRelease } from '../harness/interrupted.ts';
import { getStringAtPath, getValueAtPath } from '../harness/json.ts';
import { apiPaths } from '../harness/kube.ts';
import {
  buildQuickReleaseInputs,
  type CrashAction,
  GOOD_RELEASE_SCENARIO,
  type ProxiedRun,
  runThroughCrashProxy,
  type WatchedCase,
  withWatchedCase,
} from '../harness/scene.ts';
import type { SuiteContext } from '../harness/shop.ts';
import type { E2eSuite } from '../harness/suite.ts';

const CONCURRENT_RUNS = 20;
/** The timeout is long, because twenty processes that start at once keep the machine busy. */
const WAKE_TIMEOUT_MS = 240_000;
/** The API server's status for a JSON Patch whose `test` fails. Any other error would not prove the fencing. */
const FAILED_PATCH_TEST_STATUS = 422;
const RUN_URL_PREFIX = 'https://github.example/acme/checkout/actions/runs/';

/** Lists the user's writes that the API server accepted, in order. */
const listAcceptedWrites = ({ stack }: SuiteContext, user: string): readonly AuditEvent[] =>
  selectWriteEvents(readAuditEvents(stack.auditLog, user)).filter(({ status }) => status < 300);

const listDistinctWriters = (events: readonly AuditEvent[]): readonly string[] => [
  ...new Set(events.map(({ userAgent }) => userAgent)),
];

/** True if the rejection names the run that holds the lock, since when it has held it, and the stage of its rollout. */
const explainsLockHolder = (run: ActionRun, winner: string): boolean => {
  const reason = run.outputs['reason'] ?? '';
  const namesStage = /(preparing|step \d+\/\d+|promoting)/.test(reason);
  return reason.includes(winner) && /since \d{4}-\d\d-\d\dT/.test(reason) && namesStage;
};

/** Starts twenty workflow runs for the same push at once. */
const runConcurrentStartsCase = async (context: SuiteContext): Promise<void> => {
  const { claims, github } = context;
  const { opened, inputs, weights } = await prepareWatchedRelease(context, 'race');
  const started = Array.from({ length: CONCURRENT_RUNS }, (_, index) =>
    startAction({ ...inputs, interval: '15s' }, github.url, null, { GITHUB_RUN_ID: `${1000 + index}` }),
  );
  const runs = await Promise.all(started.map(({ done }) => done));
  weights.stop();

  const statuses = runs.map(({ outputs }) => `${outputs['status']} ${outputs['reason-code']}`);
  const winner = statuses.indexOf('promoted completed');
  const rejectedRuns = runs.filter(({ outputs }) => outputs['reason-code'] === 'lock-held');
  const hasOneWinner =
    winner >= 0 && rejectedRuns.length === CONCURRENT_RUNS - 1 && rejectedRuns.every(({ exitCode }) => exitCode === 1);
  claims.claim(
    `one of ${CONCURRENT_RUNS} concurrent runs is promoted, and the others are rejected with lock-held`,
    hasOneWinner,
    statuses,
  );
  const unexplainedRuns = rejectedRuns.filter((run) => !explainsLockHolder(run, `${RUN_URL_PREFIX}${1000 + winner}`));
  const example = (unexplainedRuns[0] ?? rejectedRuns[0])?.outputs['reason'] ?? 'no run was rejected';
  claims.claim(
    'each rejection names the run that holds the lock, since when, and the stage of its rollout',
    unexplainedRuns.length === 0,
    example,
  );
  const writers = listDistinctWriters(listAcceptedWrites(context, opened.shop.user));
  const isNamed = writers.every((name) => /^canary-rollout\/[0-9a-f]+$/.test(name));
  claims.claim('the audit log has writes from only one run', writers.length === 1 && isNamed, writers);
  expectNoLostRequests(context, await opened.traffic.end());
  await expectStablePromoted(context, opened, 'checkout', NEW_VERSION_IMAGE);
  await expectClusterRestored(context, opened, ['HTTPRoute/checkout', 'Service/checkout']);
};

/** The moment at which the first run wakes up, after it was suspended for longer than its Lease lasts. */
interface WakeCondition {
  readonly name: string;
  /** Tests the state that the second run saved last. The state is null once that run has ended. */
  readonly isDue: (state: unknown) => boolean;
}

const WAKE_CONDITIONS: readonly WakeCondition[] = [
  { name: 'under-way', isDue: (state) => getStringAtPath(state, 'phase') === 'progressing' },
  { name: 'committed', isDue: (state) => typeof getValueAtPath(state, 'promotion', 'committedAt') === 'number' },
  { name: 'over', isDue: (state) => state === null },
];

const readSavedState = async ({ kube }: SuiteContext, namespace: string): Promise<unknown> => {
  const { status, body } = await kube.call('GET', `${apiPaths.configMaps(namespace)}/canary-rollout-checkout`);
  return status === 200 ? JSON.parse(getStringAtPath(body, 'data', 'state') || 'null') : null;
};

const readLeaseHolder = async ({ kube }: SuiteContext, namespace: string): Promise<string> => {
  const { body } = await kube.call('GET', `${apiPaths.leases(namespace)}/canary-rollout-checkout`);
  return getStringAtPath(body, 'spec', 'holderIdentity');
};

/** Reads the fencing token that guards forward writes to the route. Returns '' if there is none. */
const readFencingToken = async ({ kube }: SuiteContext, namespace: string): Promise<string> => {
  const { body } = await kube.call('GET', `${apiPaths.httpRoutes(namespace)}/checkout`);
  const annotations = Object.entries((getValueAtPath(body, 'metadata', 'annotations') ?? {}) as Record<string, string>);
  return annotations.find(([name]) => name.startsWith('canary-rollout.github.io/holder-'))?.[1] ?? '';
};

/** The point at which the write of the second weight has been sent, but has not reached the API server. */
const BEFORE_SECOND_SHIFT: CrashPoint = {
  isAt: ({ stage, request }) => stage === 'progressing/shift to 70 %' && request.includes('httproutes/'),
  when: 'before',
};

/** Lists the writers in order, without consecutive repeats. The result is `A B` if the second took over for good. */
const listWriterSequence = (events: readonly AuditEvent[]): readonly string[] =>
  events.map(({ userAgent }) => userAgent).filter((name, index, writers) => name !== writers[index - 1]);

const expectStaleRunFenced = (context: SuiteContext, user: string, staleRun: ProxiedRun, wake: string): void => {
  const { claims, stack } = context;
  const writes = selectWriteEvents(readAuditEvents(stack.auditLog, user));
  const writerSequence = listWriterSequence(writes.filter(({ status }) => status < 300));
  const text = writerSequence.map((name) => `${name} ${writes.filter(({ userAgent }) => userAgent === name).length}`);
  claims.claim(`${wake}: the two runs' writes never interleave`, writerSequence.length === 2, text);
  const rejectedWrites = writes.filter(({ userAgent, status }) => userAgent === writerSequence[0] && status >= 400);
  const delayedWrite = rejectedWrites.findLast(({ resource }) => resource === 'httproutes');
  const measured = rejectedWrites.map(({ verb, resource, status }) => `${verb} ${resource} ${status}`);
  claims.claim(
    `${wake}: the API server rejects the suspended run's delayed route write`,
    delayedWrite?.status === FAILED_PATCH_TEST_STATUS,
    measured,
  );
  expectRunStatus(context, staleRun.run, 'halted', 'lock-lost', 1);
};

/**
 * A first run that is suspended at its second weight change. That write is held back from the API server until the run
 * wakes.
 */
interface SuspendedRun {
  readonly stoppedAt: number;
  /** The Lease's holder when the run was suspended. */
  readonly holder: string;
  /** The route's fencing token when the run was suspended. */
  readonly fencingToken: string;
  wake(): Promise<ProxiedRun>;
}

const startSuspendedRun = async (context: SuiteContext, scene: WatchedCase): Promise<SuspendedRun> => {
  const stopped = Promise.withResolvers<number>();
  const released = Promise.withResolvers<void>();
  const stop: CrashAction = async (action) => {
    action.kill('SIGSTOP');
    stopped.resolve(Date.now());
    await released.promise;
    action.kill('SIGCONT');
    return 'alive' as const;
  };
  const first = runThroughCrashProxy(context, scene, GOOD_RELEASE_SCENARIO, BEFORE_SECOND_SHIFT, stop);
  first.then(
    ({ run }) => stopped.reject(new Error(`the action exited before its second weight change: ${formatLogTail(run)}`)),
    (error) => stopped.reject(error),
  );
  const stoppedAt = await stopped.promise;
  const wake = (): Promise<ProxiedRun> => {
    released.resolve();
    return first;
  };
  const { namespace } = scene.opened.shop;
  return {
    stoppedAt,
    holder: await readLeaseHolder(context, namespace),
    fencingToken: await readFencingToken(context, namespace),
    wake,
  };
};

/** Simulates a machine that is paused in the middle of a write, while a second run takes over the rollout. */
const runLockTakeoverCase = (context: SuiteContext, wake: WakeCondition, onSuspended: () => void): Promise<void> =>
  withWatchedCase(context, `stolen-${wake.name}`, async (scene) => {
    const { kube, claims, github } = context;
    const { namespace, user } = scene.opened.shop;
    const first = await startSuspendedRun(context, scene);
    onSuspended();
    const inputs = buildQuickReleaseInputs(scene.opened, GOOD_RELEASE_SCENARIO);
    const second = startAction(inputs, github.url, null, { GITHUB_RUN_ID: '43' });
    // Until the new holder has put its fencing token on the route, the delayed write can still succeed. The new holder
    // would then see it and continue from there.
    const isTimeToWake = async (): Promise<boolean> =>
      (await readLeaseHolder(context, namespace)) !== first.holder &&
      (await readFencingToken(context, namespace)) !== first.fencingToken &&
      wake.isDue(await readSavedState(context, namespace));
    await kube.until(`the wake condition "${wake.name}"`, isTimeToWake, WAKE_TIMEOUT_MS);
    claims.note(
      `${wake.name}: time for which the first run was suspended`,
      `${((Date.now() - first.stoppedAt) / 1000).toFixed(1)} s`,
    );
    const staleRun = await first.wake();
    const post = await startAction(inputs, github.url, staleRun.run.state).done;
    const takeoverRun = await second.done;
    expectStaleRunFenced(context, user, staleRun, wake.name);
    const measured = post.exitCode === 0 ? 'exit 0' : formatLogTail(post);
    claims.claim(`${wake.name}: the suspended run's post step exits with 0`, post.exitCode === 0, measured);
    expectRunStatus(context, takeoverRun, 'promoted', 'completed', 0);
    expectNoLostRequests(context, await scene.opened.traffic.end());
    await expectClusterRestored(context, scene.opened, ['HTTPRoute/checkout', 'Service/checkout']);
  });

/**
 * The twenty concurrent runs start while the suspended run's Lease is expiring. Any earlier, they would starve that run
 * of CPU.
 */
export const raceSuite: E2eSuite = {
  name: 'race',
  title: 'only one of 20 concurrent runs gets the lock, and a suspended run that lost the lock cannot write afterwards',
  runsAlone: 'full',
  releases: 2,
  run: async (context) => {
    const seededIndex = Number(context.seed.replace(/\D/g, '') || 0) % WAKE_CONDITIONS.length;
    const wakes = context.full ? WAKE_CONDITIONS : WAKE_CONDITIONS.slice(seededIndex, seededIndex + 1);
    const stops = wakes.map(() => Promise.withResolvers<void>());
    const takeovers = wakes.map((wake, index) => runLockTakeoverCase(context, wake, () => stops[index]?.resolve()));
    await Promise.race([Promise.all(stops.map(({ promise }) => promise)), Promise.all(takeovers)]);
    await Promise.all([...(context.full ? [runConcurrentStartsCase(context)] : []), ...takeovers]);
  },
};
