// Runs the end-to-end tests: the shipped bundle against a real control plane, data plane and Prometheus. The harness
// counts the traffic independently.
//
//    npm run e2e [-- SUITE... --full --oldest --seed WORD --only CASE --list]
//
// Everything runs in its own network namespace, so no traffic leaves it, and two runs on one machine do not interfere.

import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { deleteCostlyObjects } from './harness/abandon.ts';
import { pinBundleCopy } from './harness/bundle.ts';
import { createResultRecorder, type ResultRecorder } from './harness/claims.ts';
import { startE2eGitHubMock } from './harness/github.ts';
import { apiPaths, createE2eKubeClient } from './harness/kube.ts';
import { runSuitesInParallel } from './harness/parallel-suites.ts';
import { startStackRecorder } from './harness/recorder.ts';
import type { SuiteContext } from './harness/shop.ts';
import type { E2eSuite } from './harness/suite.ts';
import { type AuditedWorld, createSuiteAudit, type SuiteAudit } from './harness/suite-audit.ts';
import { formatSuiteSummaryTable } from './harness/table.ts';
import { enterLinuxNamespace, isInLinuxNamespace } from './stack/namespace.ts';
import { isOldestKubernetes, OLDEST_VARIABLE } from './stack/oldest.ts';
import { startStack } from './stack/stack.ts';
import { ALL_E2E_SUITES, DEFAULT_SUITES } from './suites/index.ts';

/**
 * The limit on concurrent releases across all parallel suites. With more, two cores delay requests by seconds. Without
 * `--full` the limit is higher, because each release has less traffic.
 */
const MAX_CONCURRENT_RELEASES = { full: 4, short: 6 } as const;

interface Options {
  readonly suites: readonly E2eSuite[];
  readonly full: boolean;
  readonly seed: string;
  readonly only: readonly string[];
}

const parseCommandLine = (): Options => {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      full: { type: 'boolean', default: false },
      oldest: { type: 'boolean', default: false },
      seed: { type: 'string', default: String(Math.floor(Date.now() / 1000) % 100_000) },
      list: { type: 'boolean', default: false },
      only: { type: 'string', multiple: true, default: [] },
    },
  });
  if (values.oldest) process.env[OLDEST_VARIABLE] = '1';
  if (values.list) {
    for (const { name, title } of ALL_E2E_SUITES) console.log(`${name.padEnd(14)} ${title}`);
    process.exit(0);
  }
  const unknownNames = positionals.filter((name) => !ALL_E2E_SUITES.some((suite) => suite.name === name));
  if (unknownNames.length > 0) {
    throw new Error(
      `unknown suite: ${unknownNames.join(', ')} (known: ${ALL_E2E_SUITES.map(({ name }) => name).join(' ')})`,
    );
  }
  const suites =
    positionals.length === 0 ? DEFAULT_SUITES : ALL_E2E_SUITES.filter(({ name }) => positionals.includes(name));
  return { suites, full: values.full, seed: values.seed, only: values.only };
};

const formatElapsedSeconds = (since: number): string => `${((Date.now() - since) / 1000).toFixed(1)} s`;

const runSuite = async (
  suite: E2eSuite,
  shared: Omit<SuiteContext, 'claims' | 'opened'>,
  recorder: ResultRecorder,
  world: AuditedWorld,
): Promise<SuiteAudit> => {
  const claims = recorder.of(suite.name);
  const audit = createSuiteAudit(world, claims);
  const context = { ...shared, claims, opened: new Set<string>() };
  const startedAt = Date.now();
  try {
    await audit.record(() => suite.run(context));
  } catch (error) {
    const cause = error instanceof Error && error.cause ? ` (${error.cause})` : '';
    claims.claim(
      'the suite finishes without an exception',
      false,
      `${error instanceof Error ? error.stack : error}${cause}`,
    );
  }
  recorder.recordDuration(suite.name, (Date.now() - startedAt) / 1000);
  for (const namespace of context.opened) await deleteCostlyObjects(context, namespace);
  return audit;
};

const runSuitesOnStack = async ({ suites, full, seed, only }: Options): Promise<void> => {
  const startedAt = Date.now();
  console.log(`seed ${seed}, ${full ? 'full' : 'short'} form`);
  const stack = await startStack(seed);
  console.log(`      stack: up in ${formatElapsedSeconds(startedAt)}`);
  const github = await startE2eGitHubMock();
  const recorder = createResultRecorder(console.log);
  const context = { stack, github, kube: createE2eKubeClient(stack.certificate, stack.token), seed, full, only };
  const readRevision = async (): Promise<number> =>
    Number((await context.kube.get(`${apiPaths.namespaces()}?limit=1`)).metadata.resourceVersion);
  const world = { recorder: startStackRecorder(stack), github, scrapeIntervalMs: 1_000, readRevision };
  const run = (suite: E2eSuite): Promise<SuiteAudit> => runSuite(suite, context, recorder, world);
  const isAlone = ({ runsAlone }: E2eSuite): boolean => (runsAlone === 'full' ? full : runsAlone);
  const parallelSuites = suites.filter((suite) => !isAlone(suite));
  const audits: SuiteAudit[] = [];
  await runSuitesInParallel(parallelSuites, MAX_CONCURRENT_RELEASES[full ? 'full' : 'short'], async (suite) => {
    audits.push(await run(suite));
  });
  for (const audit of audits) await audit.check();
  for (const suite of suites.filter(isAlone)) await (await run(suite)).check();
  const exitedProcesses = stack.processes.ended();
  recorder
    .of('stack')
    .claim(
      'every component is still up',
      exitedProcesses.length === 0,
      exitedProcesses.join(', ') || stack.processes.memory(),
    );
  const { user, system } = process.cpuUsage();
  const times = {
    ...stack.processes.processorTime(),
    'load generator and assertions': Math.round((user + system) / 1e6),
  };
  recorder.of('stack').note('CPU seconds', times);
  const farmLog = readFileSync(join(stack.folders.run, 'logs/farm.log'), 'utf8');
  for (const line of farmLog.match(/^.+ to reach the farm.+$/gm) ?? []) recorder.of('stack').note('delay', line);
  const keepLogs = recorder.failed() > 0;
  await stack.stop({ keepLogs });
  github.stop();
  console.log(`\n${formatSuiteSummaryTable(recorder.results())}\n`);
  if (keepLogs) console.log(`      logs of the stack: ${stack.folders.run}/logs`);
  console.log(`${recorder.passed()} passed, ${recorder.failed()} failed in ${formatElapsedSeconds(startedAt)}`);
  process.exit(recorder.failed() === 0 ? 0 : 1); // Watches and keep-alive connections would keep the process alive.
};

const prepareBundleAndComponents = ({ suites, full, only }: Options): void => {
  pinBundleCopy();
  const groups = new Set(['tier1', ...suites.flatMap(({ components = [] }) => components)]);
  if (isOldestKubernetes()) groups.add('oldest');
  if (full || only.length > 0)
    for (const name of suites.flatMap(({ fullComponents = [] }) => fullComponents)) groups.add(name);
  execFileSync(join(import.meta.dirname, 'stack/build.sh'), [...groups], { stdio: ['ignore', 'ignore', 'inherit'] });
  if (suites.some(({ needsHelm }) => needsHelm))
    execFileSync(join(import.meta.dirname, 'real-node/build.sh'), ['helm'], { stdio: ['ignore', 'ignore', 'inherit'] });
};

try {
  const options = parseCommandLine();
  if (!isInLinuxNamespace()) prepareBundleAndComponents(options);
  if (enterLinuxNamespace(import.meta.filename)) await runSuitesOnStack(options);
} catch (error) {
  console.error(error instanceof Error ? error.message : error);
  process.exit(1);
}
