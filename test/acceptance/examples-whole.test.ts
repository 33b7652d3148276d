// examples/helm and examples/apply, as written. Helm is a mock: test/e2e/real-node/shapes.ts has the real one.
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { SCENARIOS } from '../sandbox/app/scenarios.ts';
import { runJobs } from '../sandbox/application.ts';
import type { KubeObject } from '../sandbox/cluster/objects.ts';
import { type Example, readExample } from '../sandbox/examples/folder.ts';
import { COMMIT, NEW_IMAGE, withExample } from '../sandbox/examples/play.ts';
import { pushEvent } from '../sandbox/github/events.ts';
import { mockHelm } from '../sandbox/helm.ts';
import { provideProgram } from '../sandbox/virtual/programs.ts';
import type { Result } from './shop.ts';
import { imageIn } from './whole.ts';

const OLD_IMAGE = 'ghcr.io/acme/checkout:1.4.1';

/** The chart has no other syntax than `{{ .Values.PATH }}`. */
const render = (set: Readonly<Record<string, string>>): readonly KubeObject[] => {
  const chart = join(readExample('helm').path, 'chart');
  const values = parse(readFileSync(join(chart, 'values.yaml'), 'utf8'));
  const value = (_: string, path: string): string =>
    set[path] ?? path.split('.').reduce((all, key) => all[key], values);
  return globSync(join(chart, 'templates/*.yaml'))
    .map((file) => readFileSync(file, 'utf8').replaceAll(/\{\{ \.Values\.([\w.]+) \}\}/g, value))
    .flatMap((text) => parseAllDocuments(text).map((document) => document.toJS() as KubeObject));
};

/** As the first `kubectl apply` or `helm install` leaves them, once the migration is over. */
const installed = ({ name, manifests }: Example): readonly KubeObject[] =>
  manifests
    .filter(({ kind }) => kind !== 'Job')
    .map((object) => {
      const annotations =
        name === 'helm' ? {} : { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(object) };
      return { ...object, metadata: { ...object.metadata, namespace: 'shop', annotations } };
    });

const play = (name: string, behaviour: string) => {
  const example = readExample(name);
  const scenario = SCENARIOS.find((one) => one.name === behaviour);
  if (scenario === undefined) throw new Error(`There is no scenario ${behaviour}`);
  return withExample(
    { ...example, manifests: installed(example) },
    scenario,
    async ({ sandbox: { cluster }, trigger }) => {
      const workspace = mkdtempSync(join(tmpdir(), 'canary-example-'));
      cpSync(example.path, workspace, { recursive: true });
      const helm = name === 'helm' ? mockHelm(cluster, render, {}) : null;
      const remove = helm && provideProgram(process.env['PATH'] ?? '', 'helm', helm.program);
      const migrations: string[] = [];
      runJobs(cluster, migrations);
      const [run] = await trigger(pushEvent(COMMIT), { workspace }).finally(() => {
        remove?.();
        rmSync(workspace, { recursive: true });
      });
      const { findings } = JSON.parse(run?.outputs['result'] ?? 'null') as Result;
      const found = {
        status: run?.outputs['status'],
        warnings: findings.filter(({ severity }) => severity !== 'note').map(({ rule }) => rule),
        images: cluster.list('apps/v1', 'Deployment', 'shop').map(imageIn),
        migrations,
      };
      return { found, revisions: helm?.history.length, log: run?.stdout };
    },
  );
};

describe.each(['helm', 'apply'])('examples/%s', (name) => {
  test('migrates once, then promotes web and worker', async () => {
    const { found, revisions, log } = await play(name, 'equal');

    expect(found, log).toEqual({
      status: 'promoted',
      warnings: [],
      images: [NEW_IMAGE, NEW_IMAGE],
      migrations: [NEW_IMAGE],
    });
    expect(revisions).toBe(name === 'helm' ? 2 : undefined);
  });

  test('leaves web and worker on the old version when 5% of the requests fail', async () => {
    const { found, revisions, log } = await play(name, '500-for-5%');

    expect(found, log).toMatchObject({ status: 'rolled-back', images: [OLD_IMAGE, OLD_IMAGE] });
    expect(revisions).toBe(name === 'helm' ? 1 : undefined);
  });
});

test('examples/helm/manifests.yaml is what the chart renders', () => {
  const sorted = (objects: readonly KubeObject[]): readonly KubeObject[] =>
    objects.toSorted((one, other) =>
      `${one.kind} ${one.metadata.name}`.localeCompare(`${other.kind} ${other.metadata.name}`),
    );

  expect(sorted(readExample('helm').manifests)).toEqual(sorted(render({})));
});
