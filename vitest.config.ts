import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

// Every worker strips types from the same modules and compiles them, so they share a compile cache.
process.env['NODE_COMPILE_CACHE'] ??= join(import.meta.dirname, 'node_modules/.cache/compiled');

/** Tests that run whole releases. */
const ACCEPTANCE_TESTS = 'test/{acceptance,explore,scenarios}/**/*.test.ts';
/** All scenarios, for `npm run scenarios`. `npm test` runs only a sample, and the table of configuration errors. */
const SCENARIO_TESTS = 'test/scenarios/part-*.test.ts';
/**
 * The acceptance tests of `npm test`, which must finish in four minutes on 2 cores. They cover each main feature once.
 * `npm run test:slow` runs all others, so a new file does not slow `npm test` down.
 */
const QUICK_ACCEPTANCE_TESTS = [
  'test/acceptance/{bad-release,commands,config,conflict,crash-points,engines,leaks,metrics-trouble}.test.ts',
  'test/acceptance/{not-ready,plan,rollback,routers,rules,secrets,sweep,watchdog}.test.ts',
  'test/acceptance/{application,application-cases,application-data,released-application,load}.test.ts',
  'test/acceptance/cancel-points.posix.test.ts',
  'test/explore/*.test.ts',
  'test/scenarios/{config,some}.test.ts',
];
/**
 * These tests need a real process, for its post step, signals, proxy settings or lazily loaded code. The other
 * acceptance tests run the same code in virtual time. `npm run test:slow` runs them, because the bundle takes a minute
 * to build.
 */
const REAL_PROCESS_TESTS = [
  'test/acceptance/{good-release,migrate,proxy}.test.ts',
  'test/acceptance/cancel.posix.test.ts',
];
/** Tests of the packed CLI as a real process, mostly in a pseudo-terminal. */
const CLI_TESTS = 'test/unit/cli/*.posix.test.ts';
/**
 * Tests of the sandbox itself, which also run in virtual time. The runner's tests are excluded, because they start real
 * processes.
 */
const SANDBOX_TESTS = 'test/sandbox/tests/**/!(runner).test.ts';
/** The e2e suite `conformance` runs these against its stack. */
const E2E_CONFORMANCE_TESTS = 'test/e2e/conformance/*.test.ts';
/** These tests wait for real shells and servers, so they run in `npm test` but not in `npm run test:unit`. */
const INTEGRATION_TESTS = [
  'test/unit/rollout/watchdog/script.posix.test.ts',
  'test/unit/providers/*/conformance.test.ts',
  'test/unit/providers/prometheus/prometheus.test.ts',
];
/** These tests change or observe process-wide state: the environment, clock, signals, warnings and proxies. */
const ISOLATED_TESTS = [
  'test/unit/action/{files,runner}.test.ts',
  'test/unit/kube/client/credentials.test.ts',
  'test/unit/kube/kubeconfig/properties.test.ts',
  'test/unit/system/http/**/*.test.ts',
  'test/e2e/stack/tests/pods.test.ts',
];
// Windows kills a process on any signal, so cancellation cannot be tested there.
const UNSUPPORTED_ON_PLATFORM = process.platform === 'win32' ? ['test/**/*.posix.test.ts'] : [];

/** Uses one more worker than there are cores, because real processes mostly wait. */
const WORKERS = availableParallelism() + 1;

/**
 * Node runs the TypeScript directly. Vite's module runner would turn each use of an import into a getter, which takes a
 * tenth of the run time.
 */
const COMMON_OPTIONS = {
  experimental: { viteModuleRunner: false, nodeLoader: false },
  maxWorkers: WORKERS,
  // Long enough for a random walk over thousands of releases, while still catching a test that hangs.
  testTimeout: 120_000,
} as const;

/** The code has no module-level state, so test files can share the modules that they import. */
const THREAD_OPTIONS = { ...COMMON_OPTIONS, isolate: false, pool: 'threads' } as const;

const VIRTUAL_TIME_OPTIONS = {
  ...COMMON_OPTIONS,
  setupFiles: 'test/virtual.ts',
  runner: 'test/virtual-runner.ts',
  // Virtual time is process-wide, and test files also share modules, because loading them takes longer than many
  // releases do.
  isolate: false,
  maxConcurrency: 1,
  hookTimeout: 120_000,
} as const;

/**
 * Vitest runs one project after another. Tests with real processes mostly wait, so this spreads them among the other
 * files to keep the cores busy.
 */
class InterleavingSequencer extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const sorted = await super.sort(files);
    const processFiles = sorted.filter(({ project }) => project.name === 'processes');
    const otherFiles = sorted.filter(({ project }) => project.name !== 'processes');
    const spacing = Math.ceil(otherFiles.length / Math.max(1, 2 * processFiles.length));
    return processFiles.reduce((ordered, file, index) => ordered.toSpliced(index * (spacing + 1), 0, file), otherFiles);
  }
}

export default defineConfig({
  test: {
    sequence: { sequencer: InterleavingSequencer },
    reporters: ['default'],
    projects: [
      {
        test: {
          ...THREAD_OPTIONS,
          name: 'units',
          include: ['test/**/*.test.ts'],
          exclude: [
            ACCEPTANCE_TESTS,
            SANDBOX_TESTS,
            E2E_CONFORMANCE_TESTS,
            CLI_TESTS,
            ...INTEGRATION_TESTS,
            ...ISOLATED_TESTS,
            ...UNSUPPORTED_ON_PLATFORM,
          ],
        },
      },
      {
        test: { ...THREAD_OPTIONS, name: 'integration', include: INTEGRATION_TESTS, exclude: UNSUPPORTED_ON_PLATFORM },
      },
      { test: { ...COMMON_OPTIONS, name: 'units-alone', include: ISOLATED_TESTS, exclude: UNSUPPORTED_ON_PLATFORM } },
      {
        test: {
          ...VIRTUAL_TIME_OPTIONS,
          name: 'acceptance',
          include: QUICK_ACCEPTANCE_TESTS,
          exclude: UNSUPPORTED_ON_PLATFORM,
        },
      },
      {
        test: {
          ...VIRTUAL_TIME_OPTIONS,
          name: 'slow',
          include: [ACCEPTANCE_TESTS, SANDBOX_TESTS],
          exclude: [SCENARIO_TESTS, ...QUICK_ACCEPTANCE_TESTS, ...REAL_PROCESS_TESTS, ...UNSUPPORTED_ON_PLATFORM],
        },
      },
      {
        test: {
          ...VIRTUAL_TIME_OPTIONS,
          name: 'scenarios',
          include: [SCENARIO_TESTS],
          // Scenarios never wait, so an extra worker would not help.
          maxWorkers: availableParallelism(),
          sequence: { groupOrder: 1 },
        },
      },
      {
        test: {
          ...COMMON_OPTIONS,
          name: 'processes',
          include: REAL_PROCESS_TESTS,
          exclude: UNSUPPORTED_ON_PLATFORM,
          globalSetup: ['test/global-setup.ts'],
          maxConcurrency: 5,
          hookTimeout: 120_000,
        },
      },
      {
        test: {
          ...COMMON_OPTIONS,
          name: 'cli',
          include: [CLI_TESTS],
          exclude: UNSUPPORTED_ON_PLATFORM,
          globalSetup: ['test/unit/cli/global-setup.ts'],
          maxConcurrency: 3,
        },
      },
    ],
  },
});
