// Makes the same releases with the action in one namespace, and with plain Helm or kubectl in another. Both must end
// alike. The releases are drawn from the run's seed.
import fs from 'node:fs';
import { join } from 'node:path';
import type { ActionInputs, ActionRun } from '../../../harness/action.ts';
import { type HelmApp, type HelmCase, openHelmApp, PROMOTED_OUTCOME } from '../app.ts';
import { listSnapshotDifferences, listStartedJobs, readNamespaceSnapshot } from './snapshot.ts';
import { type ChartValues, drawChartValues } from './values.ts';

type DeployTool = 'helm' | 'kubectl' | 'server-side';

const CHART = join(import.meta.dirname, 'chart');

/** The action applies client-side, which adds kubectl's annotation and can make one more revision. */
const CLIENT_SIDE_TRACES = /last-applied-configuration|deployment\.kubernetes\.io\/revision/;

const writeValuesFile = ({ folder }: HelmApp, values: ChartValues): string => {
  const path = join(folder, 'values.json');
  fs.writeFileSync(path, JSON.stringify(values));
  return path;
};

const runHelmOnChart = async (app: HelmApp, values: ChartValues, ...command: readonly string[]): Promise<string> => {
  const { ok, output } = await app.helm(...command, 'shop', CHART, '--values', writeValuesFile(app, values));
  if (!ok) throw new Error(output);
  return output;
};

/** Hooks are left out, because plain kubectl cannot run a Job twice. */
const renderManifests = (app: HelmApp, values: ChartValues): Promise<string> =>
  runHelmOnChart(app, values, 'template', '--no-hooks');

const deployWithPlainTool = async (app: HelmApp, tool: DeployTool, values: ChartValues): Promise<void> => {
  if (tool === 'helm') await runHelmOnChart(app, values, 'upgrade', '--install');
  else
    await app.kubectl(
      ['apply', `--server-side=${tool === 'server-side'}`, '-f', '-'],
      await renderManifests(app, values),
    );
  await app.kubectl(['rollout', 'status', 'deployment', '--timeout=3m']);
};

const releaseWithAction = async (
  app: HelmApp,
  tool: DeployTool,
  values: ChartValues,
  extraInputs: ActionInputs = {},
): Promise<ActionRun> => {
  const inputs = { deployment: values.services.join(', '), ...extraInputs };
  if (tool === 'helm')
    return app.start({ helm: `upgrade shop ${CHART} -f ${writeValuesFile(app, values)}`, ...inputs }).done;
  return app.start({ apply: 'app.yaml', ...inputs }, { files: { 'app.yaml': await renderManifests(app, values) } })
    .done;
};

/** New objects stay after a rollback, and hooks have run. Every other object must be as it was. */
const expectBadReleaseChangesNothing = async (app: HelmApp, tool: DeployTool, values: ChartValues): Promise<void> => {
  const before = await readNamespaceSnapshot(app);
  const run = await releaseWithAction(app, tool, { ...values, tag: 'bad100' }, { checks: '/' });
  app.expectOutcome('the bad release', run, 'rolled-back, check-failed');
  const mayChange = before.has('ConfigMap/flags.kind') ? /^Job\// : /^(?:Job\/|ConfigMap\/flags\.)/;
  const differences = listSnapshotDifferences(await readNamespaceSnapshot(app), before);
  app.expectEqual(
    'the bad release changes nothing',
    differences.filter((text) => !mayChange.test(text)),
    [],
  );
};

const compareWithTwin = async (
  app: HelmApp,
  twin: HelmApp,
  tool: DeployTool,
  services: readonly string[],
): Promise<void> => {
  const drawValues = (tag: string): ChartValues =>
    drawChartValues(`${app.context.seed} ${app.namespace}`, tag, services);
  const inBoth = <Value>(run: (side: HelmApp) => Promise<Value>): Promise<[Value, Value]> =>
    Promise.all([run(app), run(twin)]);
  const expectSameObjects = async (label: string): Promise<void> => {
    const differences = listSnapshotDifferences(...(await inBoth(readNamespaceSnapshot))).filter(
      (text) => tool !== 'server-side' || !CLIENT_SIDE_TRACES.test(text),
    );
    app.expectEqual(`both namespaces are equal after ${label}`, differences, []);
  };
  const releaseInBoth = async (tag: string): Promise<void> => {
    const [earlierJobs, earlierTwinJobs] = await inBoth(listStartedJobs);
    const [run] = await Promise.all([
      releaseWithAction(app, tool, drawValues(tag)),
      deployWithPlainTool(twin, tool, drawValues(tag)),
    ]);
    app.expectOutcome(tag, run, PROMOTED_OUTCOME);
    await expectSameObjects(tag);
    if (tool !== 'helm') return;
    const [jobs, twinJobs] = await inBoth(listStartedJobs);
    app.expectEqual(
      `${tag} runs the same hooks in the same order`,
      jobs.slice(earlierJobs.length),
      twinJobs.slice(earlierTwinJobs.length),
    );
  };

  await inBoth((side) => deployWithPlainTool(side, tool, drawValues('v1')));
  await inBoth((side) => side.route('web'));
  await releaseInBoth('v2');
  await expectBadReleaseChangesNothing(app, tool, drawValues('v3'));
  await releaseInBoth('v3');
  await inBoth((side) => deployWithPlainTool(side, tool, drawValues('v4')));
  await expectSameObjects('a later release without the action');
};

const defineTwinCase = (
  tool: DeployTool,
  services: readonly string[],
  versions: Pick<HelmCase, 'short' | 'only'>,
): HelmCase => ({
  name: ['twin', tool, ...services].join('-'),
  ...versions,
  play: async (app) => {
    const twin = await openHelmApp(app.context, ['plain', tool, ...services].join('-'), app.major);
    await compareWithTwin(app, twin, tool, services).finally(() =>
      fs.rmSync(twin.folder, { recursive: true, force: true }),
    );
    await twin.kubectl(['delete', 'namespace', twin.namespace, '--wait=false']);
  },
});

export const TWIN_CASES: readonly HelmCase[] = [
  defineTwinCase('helm', ['web'], { short: [3] }),
  defineTwinCase('helm', ['web', 'api'], { short: [4] }),
  defineTwinCase('kubectl', ['web', 'api'], { short: [4], only: 4 }),
  defineTwinCase('server-side', ['web', 'api'], { short: [4], only: 4 }),
];
