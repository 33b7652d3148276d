// Sets up a team that releases any manifests, with `apply` or as a chart.
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { getImageTag } from '../../sandbox/cluster/behaviour.ts';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import { viewSpec } from '../../sandbox/cluster/objects.ts';
import type { MockHelm } from '../../sandbox/helm.ts';
import { createMockHelm } from '../../sandbox/helm.ts';
import { KEPT_ANNOTATIONS, simulateJobs } from '../../sandbox/released-app.ts';
import type { ActionBundleOptions } from '../../sandbox/runner/index.ts';
import { registerMockProgram } from '../../sandbox/virtual/programs.ts';
import { listLiveAppPods, waitMs } from './lifecycle.ts';
import { inShop, type ReleaseRun, type Shop, type StepInputs } from './shop.ts';
import { getFirstContainerImage } from './whole-release-shop.ts';

export type TeamTool = 'apply' | 'helm';
export const TEAM_TOOLS: readonly TeamTool[] = ['apply', 'helm'];

export interface Team extends Shop {
  readonly helm: MockHelm | null;
  /** The image of each Job that has run, in order. */
  readonly jobs: readonly string[];
  /** Returns the inputs that release these objects. */
  toInputs(objects: readonly KubeObject[]): StepInputs;
  deploy(objects: readonly KubeObject[], inputs?: StepInputs, run?: Partial<ActionBundleOptions>): Promise<ReleaseRun>;
  writeConfigFile(config: object): void;
  readTags(...deployments: readonly string[]): readonly string[];
  /** Returns the values of `MODE` that a Deployment's pods read when they started. */
  readModes(deployment: string): readonly (string | undefined)[];
}

interface TeamOptions {
  readonly tool: TeamTool;
  readonly installed: readonly KubeObject[];
  /** Objects that are not part of the release. */
  readonly others?: readonly KubeObject[];
  readonly inputs?: StepInputs;
  /** Set if the test takes the app down, so that requests are lost. */
  readonly hasOutage?: true;
}

/** Makes each new pod read `MODE` from its ConfigMaps, as a kubelet would. With `broken`, it fails every request. */
const simulateConfigReads = ({ cluster }: Shop): ReadonlyMap<string, string | undefined> => {
  const modes = new Map<string, string | undefined>();
  const { listeners } = cluster.context.store;
  const controllers = [...listeners];
  listeners.clear();
  listeners.add(({ type, object: pod }) => {
    if (type !== 'ADDED' || pod.kind !== 'Pod') return;
    const [{ envFrom = [] }] = viewSpec<{ containers: [{ envFrom?: { configMapRef?: { name: string } }[] }] }>(
      pod,
    ).containers;
    const data = envFrom.map(
      ({ configMapRef }) => cluster.get('v1', 'ConfigMap', 'shop', configMapRef?.name ?? '')?.['data'],
    );
    const mode = Object.assign({}, ...data).MODE;
    modes.set(pod.metadata.name, mode);
    if (mode === 'broken') pod.metadata.annotations = { ...pod.metadata.annotations, 'farm/error-rate': '1' };
  });
  for (const listener of controllers) listeners.add(listener);
  return modes;
};

const withLastApplied = (object: KubeObject): KubeObject => {
  const lastApplied = { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(object) };
  return {
    ...object,
    metadata: { ...object.metadata, annotations: { ...object.metadata.annotations, ...lastApplied } },
  };
};

/** Runs a test body with users on every route, and then asserts that none of their requests was lost. */
export const inTeam = (
  { tool, installed, others = [], inputs: defaults, hasOutage }: TeamOptions,
  body: (team: Team) => Promise<void>,
) =>
  inShop({ objects: [], post: true, prometheus: { scrapeIntervalMs: 1_000 } }, async (shop) => {
    const { cluster } = shop;
    const workspace = mkdtempSync(join(tmpdir(), 'canary-rollout-team-'));
    for (const folder of ['chart', '.github']) mkdirSync(join(workspace, folder));
    const modes = simulateConfigReads(shop);
    const running = installed.filter(({ kind }) => kind !== 'Job');
    cluster.apply([...others, ...(tool === 'apply' ? running.map(withLastApplied) : running)]);
    const versions = [JSON.stringify(installed)];
    const helm =
      tool === 'helm'
        ? createMockHelm(cluster, ({ version }) => JSON.parse(versions[Number(version)] ?? ''), { version: '0' })
        : null;
    const removeHelm = helm && registerMockProgram(workspace, 'helm', helm.program);
    const jobs: string[] = [];
    simulateJobs(cluster, jobs);

    const toInputs: Team['toInputs'] = (objects) => {
      const text = JSON.stringify(objects);
      if (!versions.includes(text)) versions.push(text);
      const version = versions.indexOf(text);
      if (tool === 'helm') return { helm: `upgrade shop ./chart --set version=${version}` };
      writeFileSync(join(workspace, `${version}.json`), `{"apiVersion":"v1","kind":"List","items":${text}}`);
      return { apply: `${version}.json` };
    };
    const release: Team['release'] = (inputs, run) =>
      shop.release(
        { image: '', route: '', 'ready-timeout': '30s', ...defaults, ...inputs },
        { workspace, timeoutMs: 1_200_000, ...run, env: { PATH: workspace, ...run?.env } },
      );
    try {
      await waitMs(3_000);
      for (const { kind, metadata } of [...installed, ...others])
        if (kind === 'HTTPRoute') shop.traffic.start({ rps: 20, target: `httproute/${metadata.name}` });
      await shop.measured();
      await body({
        ...{ ...shop, helm, jobs, toInputs, release },
        deploy: (objects, inputs, run) => release({ ...toInputs(objects), ...inputs }, run),
        writeConfigFile: (config) => writeFileSync(join(workspace, '.github/canary.yml'), JSON.stringify(config)),
        readTags: (...names) =>
          names.map((name) => getImageTag(getFirstContainerImage(shop.object('Deployment', name)))),
        readModes: (name) => [...new Set(listLiveAppPods(shop, name).map(({ metadata }) => modes.get(metadata.name)))],
      });
      if (!hasOutage) expect(shop.traffic.report().lostBy).toEqual({});
    } finally {
      removeHelm?.();
      rmSync(workspace, { recursive: true, force: true });
    }
  })();

export const expectTeamCleanedUp = (team: Team): void => {
  const isKept = (text: string) =>
    /(^| on )(Pod|ReplicaSet) /.test(text) || KEPT_ANNOTATIONS.some((key) => text.startsWith(key));
  expect(team.listLeftovers().filter((text) => !isKept(text))).toEqual([]);
};

/** Changes a live object as `kubectl edit` does. */
export const editObject = ({ cluster }: Team, live: KubeObject, edit: (object: KubeObject) => void): void => {
  const object = structuredClone(live);
  edit(object);
  cluster.apply([object]);
};

export const listObjectNames = ({ cluster }: Team, apiVersion: string, kind: string): readonly string[] =>
  cluster
    .list(apiVersion, kind, 'shop')
    .filter(({ metadata }) => metadata.deletionTimestamp === undefined)
    .map(({ metadata }) => metadata.name)
    .sort();

/** Asserts that users send requests, and that none is lost any more. */
export const expectUsersServed = async ({ traffic }: Team): Promise<void> => {
  await waitMs(2_000);
  const before = structuredClone(traffic.report());
  await waitMs(3_000);
  expect(traffic.report().sent).toBeGreaterThan(before.sent);
  expect(traffic.report().lostBy).toEqual(before.lostBy);
};
