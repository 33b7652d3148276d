// Runs cases on the cluster that KUBECONFIG points to. run.ts starts it as `play.ts REGISTRY FOLDER CASE...`.
import fs from 'node:fs';
import { join } from 'node:path';
import { createLedger, type Ledger } from '../harness/claims.ts';
import { createGate } from '../harness/gate.ts';
import { startGitHub } from '../harness/github.ts';
import { aligned } from '../harness/table.ts';
import { failuresText, harmOf, isLowerBound, outcomeOf, stepsOf } from './assertions.ts';
import { type Case, casesNamed } from './cases.ts';
import { installPlatform, removePlatform } from './cluster.ts';
import { PLATFORM_IMAGES, pushImages } from './images.ts';
import { closeScene, namespaceOf, openScene, type Release, type Stage } from './scene.ts';

/** The number of cases that run at once, chosen for two cores. */
const MAX_PARALLEL_CASES = 7;

const HEADER = [
  'case',
  'app',
  'image',
  'outcome',
  'steps',
  'seconds',
  'failed: clients',
  'failed: report',
  'assertions',
];

const formatReportedHarm = (release: Release): string => {
  const failures = harmOf(release, 'canaryFailures');
  const bound = isLowerBound(release) ? 'at least ' : '';
  const unanswered = harmOf(release, 'canaryUnanswered');
  const estimate = unanswered === null ? '' : `; about ${unanswered} unanswered`;
  return failures === null ? '' : `${bound}${failures} of ${harmOf(release, 'canaryRequests')}${estimate}`;
};

const buildReleaseCells = (release: Release): readonly string[] => [
  release.label,
  outcomeOf(release),
  String(stepsOf(release) || ''),
  ((release.run.endedAt - release.run.startedAt) / 1000).toFixed(0),
  failuresText(release.samples),
  formatReportedHarm(release),
];

/** Runs one case, and returns its rows for the results table. */
const runCaseAndBuildRows = async (
  environment: Stage,
  recorder: Ledger,
  testCase: Case,
): Promise<readonly (readonly string[])[]> => {
  const [assertions, folder, namespace] = [
    recorder.of(testCase.name),
    join(environment.folder, testCase.name),
    namespaceOf(testCase.name),
  ];
  const startedAt = Date.now();
  const rows: (readonly string[])[] = [];
  fs.mkdirSync(folder, { recursive: true });
  try {
    await testCase.play(
      await openScene({ ...environment, folder }, namespace, testCase, assertions, (release) =>
        rows.push(buildReleaseCells(release)),
      ),
    );
  } catch (error) {
    assertions.claim('it runs to its end', false, error instanceof Error ? error.message : String(error));
  }
  await closeScene(folder, namespace);
  recorder.took(testCase.name, (Date.now() - startedAt) / 1000);
  const { passed = 0, failed = 0 } = recorder.accounts().find(({ suite }) => suite === testCase.name) ?? {};
  const verdict = failed === 0 ? `${passed} passed` : `${failed} FAILED`;
  const releaseRows = rows.length === 0 ? [['', 'not run', '', '', '', '']] : rows;
  return releaseRows.map((cells, index) => [
    testCase.name,
    testCase.app,
    ...cells,
    index === releaseRows.length - 1 ? verdict : '',
  ]);
};

const runSelectedCases = async ([registry = '', folder = '', ...names]: readonly string[]): Promise<void> => {
  const startedAt = Date.now();
  const cases = casesNamed(names);
  const images = await pushImages(registry, [...PLATFORM_IMAGES, ...new Set(cases.map(({ app }) => app))]);
  await installPlatform(images);
  const github = await startGitHub();
  const recorder = createLedger(console.log);
  const semaphore = createGate(MAX_PARALLEL_CASES);
  const environment = { images, github: github.url, folder };
  const runCaseWhenFree = async (testCase: Case): Promise<readonly (readonly string[])[]> => {
    const releaseSlot = await semaphore.enter();
    return runCaseAndBuildRows(environment, recorder, testCase).finally(releaseSlot);
  };
  const rows = await Promise.all(cases.filter(({ isAlone }) => isAlone !== true).map(runCaseWhenFree));
  for (const testCase of cases.filter(({ isAlone }) => isAlone)) rows.push(await runCaseWhenFree(testCase));
  github.stop();
  await removePlatform(images);
  console.log(`\n${aligned([HEADER, ...rows.flat()])}\n\nlogs: ${folder}`);
  console.log(
    `${recorder.passed()} passed, ${recorder.failed()} failed in ${((Date.now() - startedAt) / 1000).toFixed(0)} s`,
  );
  process.exitCode = recorder.failed() === 0 ? 0 : 1;
};

await runSelectedCases(process.argv.slice(2));
