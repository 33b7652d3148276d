// `npm run demo` runs examples/gateway-api twice: with a good version and the README's preset, and with a version that
// breaks a single URL path and the README's queries. The cluster, Prometheus, GitHub and users are simulated in this
// process, in virtual time.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { formatCount } from '../src/base/util/format.ts';
import { runAction } from '../src/front-ends/action/program.ts';
import { startActionProcess } from '../src/front-ends/action/start.ts';
import { markdownToPlainText } from '../src/report/plain-text.ts';
import { readReadmeMetrics } from '../test/e2e/harness/readme.ts';
import type { Scenario } from '../test/sandbox/app/scenario.ts';
import { type Example, readExample } from '../test/sandbox/examples/folder.ts';
import { EXAMPLE_COMMIT, runWithExample } from '../test/sandbox/examples/run-example.ts';
import { buildPushEvent } from '../test/sandbox/github/events.ts';
import { startVirtualTime } from '../test/sandbox/virtual/index.ts';

const REPORTS_FOLDER = join(import.meta.dirname, '../demo-reports');
const STEP_TABLE = /^\|.* Weight \|.*\n(?:\|.*\n)+/m;

interface DemoRelease extends Scenario {
  readonly title: string;
  readonly metrics: string;
}

const RELEASES: readonly DemoRelease[] = [
  { name: 'good', title: 'A good version', metrics: readReadmeMetrics('preset:'), expect: 'promoted' },
  {
    name: 'broken-route',
    title: 'A version that returns 500 on /checkout, which is 2% of all requests',
    metrics: readReadmeMetrics('query:'),
    expect: 'rolled-back',
    change: ({ route }, { isNew }) => (isNew && route === '/checkout' ? { code: 500, harmed: true } : null),
  },
];

const printLine = (line: string): void => console.log(line);

const readExampleWithMetrics = (metrics: string): Example => {
  const example = readExample('gateway-api');
  for (const { jobs } of example.workflows)
    for (const step of Object.values(jobs).flatMap(({ steps }) => steps)) Object.assign(step.with ?? {}, { metrics });
  return example;
};

const runDemoRelease = (release: DemoRelease): Promise<void> =>
  runWithExample(readExampleWithMetrics(release.metrics), release, async ({ trigger, app }) => {
    const before = app.totals();
    const [run] = await trigger(buildPushEvent(EXAMPLE_COMMIT), { onLine: printLine });
    const { users, harmed } = app.totals();
    const status = run?.outputs['status'];
    if (run === undefined || status !== release.expect) throw new Error(`Expected ${release.expect}, got ${status}`);
    const report = join(REPORTS_FOLDER, `${release.name}.md`);
    writeFileSync(report, run.summary);
    printLine(`\n${markdownToPlainText(STEP_TABLE.exec(run.summary)?.[0] ?? '')}\n`);
    const requests = `${formatCount(harmed)} of ${formatCount(users - before.users)}`;
    printLine(`The new version broke ${requests} requests that would otherwise have worked.`);
    printLine(`Report: ${relative(process.cwd(), report)}`);
  });

mkdirSync(REPORTS_FOLDER, { recursive: true });
printLine('Two releases of examples/gateway-api, on a simulated cluster and clock.');
printLine('The app has 3 pods, gets 50 requests/s, and usually fails 0.5% of them.');
const virtual = await startVirtualTime(() => runAction(startActionProcess()));
for (const [index, release] of RELEASES.entries()) {
  printLine(`\n━━ ${index + 1}/${RELEASES.length}: ${release.title} ━━\n`);
  printLine(`metrics: |\n${release.metrics.replaceAll(/^(?=.)/gm, '  ')}`);
  await virtual.restart(1);
  await virtual.during(() => runDemoRelease(release));
}
