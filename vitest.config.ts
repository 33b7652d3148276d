import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { BaseSequencer, type TestSpecification } from 'vitest/node';

// Every worker strips types from the same modules and compiles them, so they share a compile cache.
process.env['NODE_COMPILE_CACHE'] ??= join(import.meta.dirname, 'node_modules/.cache/compiled');

// A test's folder decides its project. test/README.md says what belongs in each.
/** Tests that run in virtual time. */
const VIRTUAL_TIME_TESTS = 'test/{acceptance,explore,scenarios,sandbox}/**/*.test.ts';
/**
 * The part of them that `npm test` runs, which must finish in four minutes on 2 cores. `npm run test:slow` runs all
 * others, so a new file does not slow `npm test` down.
 */
const QUICK_TESTS = ['test/acceptance/*/quick/*.test.ts', 'test/{explore,scenarios}/*.test.ts'];
/**
 * The files that cost the most CPU time, mostly because they play hours of traffic. `npm run test:long` runs them, so
 * that `.ci/run` ends in time on a slow machine.
 */
const LONG_TESTS = [
  'analysis/{control,full-load,realistic-app,recheck,service-profile,stable-history,traffic-return}',
  'checks/load-cases',
  'examples/{examples,monorepo}',
  'reporting/github-rate-limit',
  'routers/{one-round,route-affinity,selector}',
  'whole-release/{group,group-commands,group-kill-points,helm-hooks,rollback-record,without-canary-run-order}',
].map((files) => `test/acceptance/${files}.test.ts`);
const SCENARIO_TESTS = 'test/scenarios/all/*.test.ts';
/** The e2e suite `conformance` runs these against its stack. */
const E2E_CONFORMANCE_TESTS = 'test/e2e/conformance/*.test.ts';
// Windows kills a process on any signal, so cancellation cannot be tested there.
const UNSUPPORTED_ON_PLATFORM = process.platform === 'win32' ? ['test/**/*.posix.test.ts'] : [];

const selectFolder = (name: string): { name: string; include: string[]; exclude: string[] } => ({
  name,
  include: [`test/${name}/**/*.test.ts`],
  exclude: UNSUPPORTED_ON_PLATFORM,
});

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
            VIRTUAL_TIME_TESTS,
            E2E_CONFORMANCE_TESTS,
            'test/{integration,isolated,processes,cli}/**',
            ...UNSUPPORTED_ON_PLATFORM,
          ],
        },
      },
      { test: { ...THREAD_OPTIONS, ...selectFolder('integration') } },
      { test: { ...COMMON_OPTIONS, ...selectFolder('isolated') } },
      {
        test: {
          ...VIRTUAL_TIME_OPTIONS,
          name: 'acceptance',
          include: QUICK_TESTS,
          exclude: UNSUPPORTED_ON_PLATFORM,
        },
      },
      {
        test: {
          ...VIRTUAL_TIME_OPTIONS,
          name: 'slow',
          include: [VIRTUAL_TIME_TESTS],
          exclude: [SCENARIO_TESTS, ...QUICK_TESTS, ...LONG_TESTS, ...UNSUPPORTED_ON_PLATFORM],
        },
      },
      { test: { ...VIRTUAL_TIME_OPTIONS, name: 'long', include: LONG_TESTS } },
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
          ...selectFolder('processes'),
          globalSetup: ['test/processes/global-setup.ts'],
          maxConcurrency: 5,
          hookTimeout: 120_000,
        },
      },
      {
        test: {
          ...COMMON_OPTIONS,
          ...selectFolder('cli'),
          globalSetup: ['test/cli/global-setup.ts'],
          maxConcurrency: 3,
        },
      },
    ],
  },
});
