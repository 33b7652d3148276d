import { existsSync, readFileSync, rmSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect } from 'vitest';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import type { AuditEntry } from '../../sandbox/cluster/requests.ts';
import type { Sandbox, SandboxOptions } from '../../sandbox/index.ts';
import { runAndStopSandbox, startSandbox } from '../../sandbox/index.ts';
import { isReleaseHistory, LAST_RELEASE_KEY } from '../../sandbox/last-release.ts';
import { type ActionBundleOptions, type RunResult, runActionBundle } from '../../sandbox/runner/index.ts';
import type { ShopOptions as AppOptions } from '../../sandbox/shop.ts';
import { buildShopObjects } from '../../sandbox/shop.ts';

/** The bundle that users run. Set `ACCEPTANCE_BUNDLE` to test another build during development. */
export const BUNDLE_PATH = resolve(
  import.meta.dirname,
  '../../..',
  process.env['ACCEPTANCE_BUNDLE'] ?? 'dist/index.js',
);
export const ACTION_FILE = resolve(import.meta.dirname, '../../../action.yml');

export const HEAD_SHA = 'f3a91c2b7d4e5f60718293a4b5c6d7e8f9012345';
export const STABLE_IMAGE = 'registry.example/checkout:1.4.1';
export const GOOD_IMAGE = 'registry.example/checkout:1.4.2';
export const BAD_IMAGE = 'registry.example/checkout:1.5.0-bad50';

export type StepInputs = Readonly<Record<string, string>>;

interface MetricResult {
  readonly name: string;
  readonly verdict: string;
  readonly canary: number | null;
  readonly stable: number | null;
  readonly requests: Readonly<Record<'canary' | 'stable', number>> | null;
  readonly failures: Readonly<Record<'canary' | 'stable', number>> | null;
  readonly explanation: string;
}

/** The fields of the `result` output that the tests read. */
export interface ResultOutput {
  readonly schemaVersion: number;
  readonly status: string;
  readonly reasonCode: string;
  readonly reason: string;
  readonly analysed: boolean;
  readonly notAnalysedCause: string | null;
  readonly rollout: { readonly id: string; readonly startedAt: string; readonly finishedAt: string } | null;
  readonly services?: readonly Pick<ResultOutput, 'status' | 'steps'>[];
  readonly steps: readonly {
    readonly weight: number;
    /** An ISO 8601 timestamp. */
    readonly startedAt: string;
    readonly endedAt: string;
    readonly verdict: string;
    readonly observedShare: number | null;
    readonly metrics: readonly MetricResult[];
  }[];
  readonly harm: {
    readonly canaryRequests: number | null;
    readonly canaryFailures: number | null;
    readonly isLowerBound?: true;
  };
  readonly warnings: readonly string[];
  readonly findings: readonly Readonly<Record<'rule' | 'severity' | 'where' | 'message', string>>[];
}

export interface ReleaseRun extends RunResult {
  readonly result: ResultOutput;
  /** The content of the file at `report-path`. */
  readonly report: string;
  /** All text that a user can see: the log, summary, report, annotations and outputs. */
  readonly everything: string;
}

export interface Shop extends Sandbox {
  /**
   * Runs the action once. Asserts that it masks secrets, follows GitHub's API contract and exits before the timeout.
   */
  release(inputs?: StepInputs, options?: Partial<ActionBundleOptions>): Promise<ReleaseRun>;
  /**
   * Lists the canary objects, labels and annotations that a rollout left. Pods and ReplicaSets are garbage-collected
   * later.
   */
  listLeftovers(): string[];
  object(kind: keyof typeof API_VERSION_BY_KIND, name: string): KubeObject;
}

export interface ShopOptions extends SandboxOptions {
  readonly app?: AppOptions;
  /** Objects to apply instead of the default shop. */
  readonly objects?: readonly object[];
  /** User traffic in requests per second. If unset, no traffic is sent. */
  readonly rps?: number;
  readonly target?: string;
  /** Whether the post step runs, as it does on a real runner. Skipping it halves a run's duration. */
  readonly post?: boolean;
}

const API_VERSION_BY_KIND = {
  Deployment: 'apps/v1',
  ReplicaSet: 'apps/v1',
  Pod: 'v1',
  Service: 'v1',
  ConfigMap: 'v1',
  Lease: 'coordination.k8s.io/v1',
  HTTPRoute: 'gateway.networking.k8s.io/v1',
} as const;

// A pod stops only after the data plane has learned of its deletion, as in a real cluster.
const POD_DELAYS = { startDelayMs: 100, stopDelayMs: 300 } as const;

export const DEFAULT_SHOP_INPUTS: StepInputs = {
  deployment: 'checkout',
  namespace: 'shop',
  route: 'httproute/checkout',
  image: GOOD_IMAGE,
  weights: '50',
  interval: '1s',
  drain: '1s',
  comment: 'false',
  'commit-status': 'false',
};

const listRolloutLeftovers = ({ cluster }: Sandbox): string[] =>
  Object.entries(API_VERSION_BY_KIND).flatMap(([kind, apiVersion]) =>
    cluster.list(apiVersion, kind, 'shop').flatMap(({ metadata }) => {
      if (isReleaseHistory({ metadata })) return [];
      const rolloutKeys = Object.keys({ ...metadata.labels, ...metadata.annotations }).filter(
        (key) => key.startsWith('canary-rollout.github.io/') && key !== LAST_RELEASE_KEY,
      );
      const canaryObjects = metadata.name.includes('canary') ? [`${kind} ${metadata.name}`] : [];
      return [...canaryObjects, ...rolloutKeys.map((key) => `${key} on ${kind} ${metadata.name}`)];
    }),
  );

const parseResultOutput = (text: string | undefined): ResultOutput => JSON.parse(text ?? 'null') as ResultOutput;

/** Returns stdout before masking, so that the runner's masks hide nothing from the tests. */
const listUnmaskedLines = ({ stdout }: { readonly stdout: string }): string[] =>
  stdout.split('\n').filter((line) => !line.startsWith('::add-mask::'));

const collectVisibleText = (result: RunResult): string =>
  [
    ...listUnmaskedLines(result),
    ...(result.post === null ? [] : listUnmaskedLines(result.post)),
    result.summary,
    result.post?.summary ?? '',
    ...result.annotations.map((annotation) => JSON.stringify(annotation)),
    ...Object.values(result.outputs),
  ].join('\n');

const toCheckedRelease = (violations: readonly unknown[], result: RunResult): ReleaseRun => {
  const path = result.outputs['report-path'] ?? '';
  const report = path !== '' && existsSync(path) ? readFileSync(path, 'utf8') : '';
  rmSync(result.temp, { recursive: true, force: true });
  expect([result.leaks, result.post?.leaks ?? []], 'masked secrets that appeared in the output').toEqual([[], []]);
  expect(violations, "violations of GitHub's OpenAPI description").toEqual([]);
  expect([result.timedOut, result.post?.timedOut ?? false], 'the main or post step timed out').toEqual([false, false]);
  expect(`${result.stdout}\n${result.post?.stdout ?? ''}`).not.toMatch(/internal error|UnhandledPromise/i);
  const everything = `${collectVisibleText(result)}\n${report}`;
  return { ...result, result: parseResultOutput(result.outputs['result']), report, everything };
};

/** Waits until stable is ready and the gateway has all of its endpoints. */
const waitUntilReadyForTraffic = async (sandbox: Sandbox, replicas: number): Promise<void> => {
  await sandbox.ready('shop', 'checkout');
  const { endpoints, rules } = sandbox.cluster.dataPlane;
  const isKnownToGateway = (): boolean => rules.size > 0 && endpoints.get('shop/checkout')?.length === replicas;
  await sandbox.until('the gateway', isKnownToGateway);
};

/**
 * Without `metrics`, Prometheus starts the default analysis, which is costly. A test that wants it passes `prometheus`.
 * A command or a workspace may bring metrics from elsewhere.
 */
const mayNeedPrometheus = (inputs: StepInputs, { workspace }: { readonly workspace?: string }): boolean =>
  workspace !== undefined || ['metrics', 'services', 'config', 'command'].some((name) => name in inputs);

export const openShop = async (options: ShopOptions = {}): Promise<Shop> => {
  const sandbox = await startSandbox({
    ...options,
    pace: { ...POD_DELAYS, ...options.pace },
    prometheus: { scrapeIntervalMs: 200, ...options.prometheus },
  });
  sandbox.cluster.apply(options.objects ?? buildShopObjects(options.app));
  if (options.objects === undefined) await waitUntilReadyForTraffic(sandbox, options.app?.replicas ?? 3);
  if (options.rps !== undefined) {
    sandbox.traffic.start({ rps: options.rps, target: options.target ?? 'httproute/checkout' });
    await sandbox.measured();
  }
  return {
    ...sandbox,
    listLeftovers: () => listRolloutLeftovers(sandbox),
    object: (kind, name) => {
      const object = sandbox.cluster.get(API_VERSION_BY_KIND[kind], kind, 'shop', name);
      if (object === null) throw new Error(`${kind} ${name} is not there`);
      return object;
    },
    release: async (inputs = {}, runOptions = {}) => {
      const prometheus = mayNeedPrometheus(inputs, runOptions) ? sandbox.prometheus.url : '';
      const allInputs = { ...DEFAULT_SHOP_INPUTS, prometheus, ...inputs };
      const skipPost = options.post !== true;
      const result = await sandbox.run({
        bundle: BUNDLE_PATH,
        actionFile: ACTION_FILE,
        skipPost,
        ...runOptions,
        inputs: allInputs,
      });
      return toCheckedRelease(sandbox.github.violations, result);
    },
  };
};

/** Runs the action once without a kubeconfig, Prometheus or GitHub. */
export const runActionWithoutCluster: Shop['release'] = async (inputs = {}, runOptions = {}) =>
  toCheckedRelease(
    [],
    await runActionBundle({
      bundle: BUNDLE_PATH,
      actionFile: ACTION_FILE,
      skipPost: true,
      ...runOptions,
      inputs: { ...DEFAULT_SHOP_INPUTS, ...inputs },
    }),
  );

/** Wraps a test body so that it gets its own sandbox, and ends with the audit. */
export const inShop =
  (options: ShopOptions, body: (shop: Shop) => Promise<void>): (() => Promise<void>) =>
  async () => {
    const shop = await openShop(options);
    await runAndStopSandbox(shop, () => body(shop));
  };

/** Asserts that the run wrote nothing to the cluster. */
export const expectClusterUntouched = (shop: Shop): void => {
  expect(shop.cluster.writes().map(({ verb, resource, name }) => `${verb} ${resource} ${name}`)).toEqual([]);
  expect(shop.listLeftovers()).toEqual([]);
};

export const expectRejected = (shop: Shop, release: ReleaseRun, code: string): void => {
  expect(release.outputs, release.stdout).toMatchObject({ status: 'rejected', 'reason-code': code });
  expect(release.code).toBe(1);
  expectClusterUntouched(shop);
};

/** Asserts that the rollout left nothing behind. Only pods and ReplicaSets may wait for the garbage collector. */
export const expectCleanedUp = async (shop: Shop): Promise<void> => {
  const leftovers = shop.listLeftovers().filter((text) => !/(^| on )(Pod|ReplicaSet) /.test(text));
  expect(leftovers).toEqual([]);
  await shop.until('garbage collection', () => shop.listLeftovers().length === 0);
};

export interface JsonPatchStep {
  readonly op: string;
  readonly path: string;
  readonly value?: unknown;
}

export const getPatchOperations = ({ body }: AuditEntry): readonly JsonPatchStep[] =>
  Array.isArray(body) ? (body as unknown as readonly JsonPatchStep[]) : [];

/** Returns the operations of a route patch that set a backend's weight. */
export const listWeightOperations = (call: AuditEntry): readonly JsonPatchStep[] =>
  getPatchOperations(call).filter(({ op, path }) => op !== 'test' && path.endsWith('/weight'));

/** Returns the canary weight that a route patch sets, or undefined for any other request. */
export const findPatchedCanaryWeight = (call: AuditEntry): unknown =>
  listWeightOperations(call).find(({ path }) => path.endsWith('/1/weight'))?.value;

/**
 * Returns the writes from index `from` on, except those to ConfigMaps, Leases and Events, which hold the rollout's
 * state, lock and history.
 */
export const listWritesSince = ({ cluster }: Shop, from: number): AuditEntry[] =>
  cluster
    .writes()
    .slice(from)
    .filter(({ resource }) => !['configmaps', 'leases', 'events'].includes(resource));

export const filterApiCalls = (calls: readonly AuditEntry[], verb: string, resource: string): AuditEntry[] =>
  calls.filter((call) => call.verb === verb && call.resource === resource && !call.dryRun);

export const cloneSpec = (object: KubeObject): unknown => structuredClone(object.spec);

/** Returns a log handler that runs the callback once, at the first line that matches the pattern. */
export const onFirstMatchingLine = (pattern: RegExp, callback: () => void): ((line: string) => void) =>
  (() => {
    const state = { done: false };
    return (line: string): void => {
      if (state.done || !pattern.test(line)) return;
      state.done = true;
      callback();
    };
  })();

/** Removes fenced code blocks from Markdown, following CommonMark's rules for fences. */
export const stripFencedBlocks = (markdown: string): string => {
  const state = { fence: '' };
  return markdown
    .split('\n')
    .filter((line) => {
      const [, backticks = ''] = /^ {0,3}(`{3,})/.exec(line) ?? [];
      if (state.fence === '') {
        state.fence = backticks;
        return backticks === '';
      }
      if (backticks.length >= state.fence.length && line.trim() === backticks) state.fence = '';
      return false;
    })
    .join('\n');
};
