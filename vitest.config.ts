import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

// Every worker strips the types of the same modules, and compiles them.
process.env['NODE_COMPILE_CACHE'] ??= join(import.meta.dirname, 'node_modules/.cache/compiled');

/** Whole releases. */
const ACCEPTANCE = 'test/{acceptance,explore,scenarios}/**/*.test.ts';
/** All scenarios: `npm run scenarios`. `npm test` plays a sample, and the table of configuration errors. */
const SCENARIOS = 'test/scenarios/part-*.test.ts';
/** Long releases and sweeps over every phase or provider: `npm run test:slow`. */
const SLOW = [
  'test/acceptance/application-{cases,data,kill-points,secrets,turns}.test.ts',
  'test/acceptance/{load,one-round,selector,selector-crash-points,sticky}.test.ts',
  'test/acceptance/{obvious-failure,realistic-app,github-rate-limit,waits,log-volume}.test.ts',
  'test/acceptance/{after-a-halt,outage,promotion-safety,run-order,trouble-by-phase}.test.ts',
  'test/acceptance/{engines-outcomes,examples,examples-whole,monorepo,provider-examples,vendors}.test.ts',
];
/** They need a real process: its post step, its signals, its proxy, code that is loaded late. The others have the same text and a clock that jumps. */
const PROCESSES = ['test/acceptance/{good-release,migrate,proxy}.test.ts', 'test/acceptance/cancel.posix.test.ts'];
/** The packed CLI as a real process, most of it in a pseudo-terminal. */
const CLI = 'test/unit/cli/*.posix.test.ts';
/** The sandbox itself: its world runs on the same clock. Its runner is there for real processes. */
const SANDBOX = 'test/sandbox/tests/**/!(runner).test.ts';
/** The e2e suite `conformance` runs these against its stack. */
const REAL_COMPONENTS = 'test/e2e/conformance/*.test.ts';
/** They wait for real shells and servers: in `npm test`, not in `npm run test:unit`. */
const INTEGRATION = [
  'test/unit/rollout/watchdog/script.posix.test.ts',
  'test/unit/providers/*/conformance.test.ts',
  'test/unit/providers/prometheus/prometheus.test.ts',
];
/** They change or watch what belongs to the whole process: its environment, clock, signals, warnings and proxies. */
const ALONE = [
  'test/unit/action/{files,runner}.test.ts',
  'test/unit/kube/client/credentials.test.ts',
  'test/unit/kube/kubeconfig/properties.test.ts',
  'test/unit/system/http/**/*.test.ts',
  'test/e2e/stack/tests/pods.test.ts',
];
// Windows ends a process at any signal; nothing can be cancelled there.
const NOT_HERE = process.platform === 'win32' ? ['test/**/*.posix.test.ts'] : [];

/** One more than cores: real processes wait more than they work. */
const WORKERS = availableParallelism() + 1;

/** Node runs our TypeScript as it is. Vite would rewrite each use of an import into a getter, which takes a tenth of the time. */
const EVERYWHERE = {
  experimental: { viteModuleRunner: false, nodeLoader: false },
  maxWorkers: WORKERS,
  // A walk of thousands of releases takes its time; one that never ends is still found.
  testTimeout: 120_000,
} as const;

/** Nothing of ours has module-level state, so that files can share the modules they import. */
const IN_THREADS = { ...EVERYWHERE, isolate: false, pool: 'threads' } as const;

const IN_VIRTUAL_TIME = {
  ...EVERYWHERE,
  setupFiles: 'test/virtual.ts',
  runner: 'test/virtual-runner.ts',
  // Time is one for the whole process, and so are the modules: loading them takes longer than many a release.
  isolate: false,
  maxConcurrency: 1,
  hookTimeout: 120_000,
} as const;

/** Vitest runs project after project. Real processes wait more than they work: one at a time, others have the cores meanwhile. */
class ProcessesSpread extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const waiting = sorted.filter(({ project }) => project.name === 'processes');
    const working = sorted.filter(({ project }) => project.name !== 'processes');
    const apart = Math.ceil(working.length / Math.max(1, 2 * waiting.length));
    return waiting.reduce((all, one, index) => all.toSpliced(index * (apart + 1), 0, one), working);
  }
}

export default defineConfig({
  test: {
    sequence: { sequencer: ProcessesSpread },
    reporters: ['default'],
    projects: [
      {
        test: {
          ...IN_THREADS,
          name: 'units',
          include: ['test/**/*.test.ts'],
          exclude: [ACCEPTANCE, SANDBOX, REAL_COMPONENTS, CLI, ...INTEGRATION, ...ALONE, ...NOT_HERE],
        },
      },
      { test: { ...IN_THREADS, name: 'integration', include: INTEGRATION, exclude: NOT_HERE } },
      { test: { ...EVERYWHERE, name: 'units-alone', include: ALONE, exclude: NOT_HERE } },
      {
        test: {
          ...IN_VIRTUAL_TIME,
          name: 'acceptance',
          include: [ACCEPTANCE, SANDBOX],
          exclude: [SCENARIOS, ...SLOW, ...PROCESSES, ...NOT_HERE],
        },
      },
      { test: { ...IN_VIRTUAL_TIME, name: 'slow', include: SLOW } },
      {
        test: {
          ...IN_VIRTUAL_TIME,
          name: 'scenarios',
          include: [SCENARIOS],
          // None of them waits.
          maxWorkers: availableParallelism(),
          sequence: { groupOrder: 1 },
        },
      },
      {
        test: {
          ...EVERYWHERE,
          name: 'processes',
          include: PROCESSES,
          exclude: NOT_HERE,
          globalSetup: ['test/global-setup.ts'],
          maxConcurrency: 5,
          hookTimeout: 120_000,
        },
      },
      {
        test: {
          ...EVERYWHERE,
          name: 'cli',
          include: [CLI],
          exclude: NOT_HERE,
          globalSetup: ['test/unit/cli/global-setup.ts'],
          maxConcurrency: 3,
        },
      },
    ],
  },
});
