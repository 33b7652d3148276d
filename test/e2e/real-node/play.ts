// Plays cases on the cluster of KUBECONFIG. run.ts starts it:  play.ts REGISTRY FOLDER CASE...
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

/** Cases at a time, for two cores. */
const PARALLEL = 7;

const HEAD = ['case', 'app', 'image', 'outcome', 'steps', 'seconds', 'failed: clients', 'failed: report', 'assertions'];

const reportedText = (release: Release): string => {
  const failures = harmOf(release, 'canaryFailures');
  const bound = isLowerBound(release) ? 'at least ' : '';
  const unanswered = harmOf(release, 'canaryUnanswered');
  const estimate = unanswered === null ? '' : `; about ${unanswered} unanswered`;
  return failures === null ? '' : `${bound}${failures} of ${harmOf(release, 'canaryRequests')}${estimate}`;
};

const cellsOf = (release: Release): readonly string[] => [
  release.label,
  outcomeOf(release),
  String(stepsOf(release) || ''),
  ((release.run.endedAt - release.run.startedAt) / 1000).toFixed(0),
  failuresText(release.samples),
  reportedText(release),
];

/** Returns the case's rows of the table. */
const playCase = async (stage: Stage, ledger: Ledger, one: Case): Promise<readonly (readonly string[])[]> => {
  const [claims, folder, namespace] = [ledger.of(one.name), join(stage.folder, one.name), namespaceOf(one.name)];
  const started = Date.now();
  const rows: (readonly string[])[] = [];
  fs.mkdirSync(folder, { recursive: true });
  try {
    await one.play(
      await openScene({ ...stage, folder }, namespace, one, claims, (release) => rows.push(cellsOf(release))),
    );
  } catch (error) {
    claims.claim('it runs to its end', false, error instanceof Error ? error.message : String(error));
  }
  await closeScene(folder, namespace);
  ledger.took(one.name, (Date.now() - started) / 1000);
  const { passed = 0, failed = 0 } = ledger.accounts().find(({ suite }) => suite === one.name) ?? {};
  const verdict = failed === 0 ? `${passed} passed` : `${failed} FAILED`;
  const all = rows.length === 0 ? [['', 'not run', '', '', '', '']] : rows;
  return all.map((cells, index) => [one.name, one.app, ...cells, index === all.length - 1 ? verdict : '']);
};

const main = async ([registry = '', folder = '', ...names]: readonly string[]): Promise<void> => {
  const started = Date.now();
  const cases = casesNamed(names);
  const images = await pushImages(registry, [...PLATFORM_IMAGES, ...new Set(cases.map(({ app }) => app))]);
  await installPlatform(images);
  const github = await startGitHub();
  const ledger = createLedger(console.log);
  const gate = createGate(PARALLEL);
  const stage = { images, github: github.url, folder };
  const play = async (one: Case): Promise<readonly (readonly string[])[]> => {
    const leave = await gate.enter();
    return playCase(stage, ledger, one).finally(leave);
  };
  const rows = await Promise.all(cases.filter(({ isAlone }) => isAlone !== true).map(play));
  for (const one of cases.filter(({ isAlone }) => isAlone)) rows.push(await play(one));
  github.stop();
  await removePlatform(images);
  console.log(`\n${aligned([HEAD, ...rows.flat()])}\n\nlogs: ${folder}`);
  console.log(
    `${ledger.passed()} passed, ${ledger.failed()} failed in ${((Date.now() - started) / 1000).toFixed(0)} s`,
  );
  process.exitCode = ledger.failed() === 0 ? 0 : 1;
};

await main(process.argv.slice(2));
