// Gives one history its namespace, and does there what the team and its workflows do.

import fs from 'node:fs';
import { join } from 'node:path';
import { parseAllDocuments, stringify } from 'yaml';
import type { ActionInputs, ActionRun } from '../../../harness/action.ts';
import { startCrashProxy } from '../../../harness/crash-proxy.ts';
import { getNumberAtPath, getStringAtPath, type KubeObject } from '../../../harness/json.ts';
import { apiPaths } from '../../../harness/kube.ts';
import type { SuiteContext } from '../../../harness/shop.ts';
import { waitForCrds } from '../../../stack/established.ts';
import { API_URL } from '../../../stack/settings.ts';
import { type HelmApp, openHelmApp, waitForCondition } from '../app.ts';
import {
  type AppVersion,
  buildApplicationObjects,
  buildRoute,
  MAX_DATABASE_REPLICAS,
  STORAGE_CLASS,
  TOPIC_GROUP,
} from './application.ts';
import { type History, isHelmTool, type KillPoint } from './history.ts';
import { type ClusterSnapshot, listLiveObjects, takeClusterSnapshot } from './snapshot.ts';

/** One attempt of a workflow run. */
export interface WorkflowJob {
  readonly inputs: ActionInputs;
  readonly runNumber: number;
  readonly attempt: number;
}

export interface Team {
  readonly app: HelmApp;
  /** The folder for the logs and files of this history. It is kept if the run fails, also only in its audit. */
  readonly logFolder: string;
  /** Writes a version's files, and returns the path of the chart or the manifest. */
  writeFiles(version: AppVersion): string;
  /** Deploys with the team's own tool, and throws if that fails. */
  deploy(version: AppVersion, options: { readonly forceConflicts: boolean }): Promise<void>;
  /** Lists the objects of Helm's last revision as `Kind/name`. Without Helm, the list is empty. */
  listHelmObjects(): Promise<readonly string[]>;
  run(job: WorkflowJob): Promise<ActionRun>;
  /** Returns null if the runner was lost, and the run if it ended before the kill point. */
  runUntilKilled(job: WorkflowJob, point: KillPoint): Promise<ActionRun | null>;
  /** Waits until the workloads have rolled out, and takes a snapshot. */
  settle(): Promise<ClusterSnapshot>;
  close(): Promise<void>;
}

const VOLUMES_PATH = '/api/v1/persistentvolumes';
const CLAIM_NAMES = ['media', ...Array.from({ length: MAX_DATABASE_REPLICAS }, (_, index) => `data-db-${index}`)];

const toListJson = (items: readonly object[]): string => JSON.stringify({ apiVersion: 'v1', kind: 'List', items });

/** Installs the StorageClass and the CRD that all histories share. */
export const installSharedObjects = async ({ stack }: SuiteContext): Promise<void> => {
  const openAPIV3Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
  const definition = {
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `topics.${TOPIC_GROUP}` },
    spec: {
      ...{ group: TOPIC_GROUP, scope: 'Namespaced', names: { kind: 'Topic', plural: 'topics' } },
      versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }],
    },
  };
  const storageClass = {
    apiVersion: 'storage.k8s.io/v1',
    kind: 'StorageClass',
    metadata: { name: STORAGE_CLASS },
    provisioner: 'kubernetes.io/no-provisioner',
    allowVolumeExpansion: true,
  };
  await stack.kubectl(['apply', '-f', '-'], toListJson([definition, storageClass]));
  await waitForCrds(stack.kubectl);
  // The API server answers the first requests for a new kind with 429 while it fills its cache. kubectl waits for that.
  await stack.kubectl(['get', definition.metadata.name, '--all-namespaces']);
};

/** The stack has no provisioner, so each claim has a volume that is reserved for it. */
const buildVolume = (namespace: string, name: string): object => ({
  apiVersion: 'v1',
  kind: 'PersistentVolume',
  metadata: { name: `${namespace}-${name}`, labels: { namespace } },
  spec: {
    ...{ storageClassName: STORAGE_CLASS, accessModes: ['ReadWriteMany'], capacity: { storage: '100Gi' } },
    ...{ hostPath: { path: '/unused' }, claimRef: { namespace, name } },
  },
});

const isRolledOut = (workload: KubeObject): boolean =>
  getNumberAtPath(workload, 'status', 'observedGeneration') === getNumberAtPath(workload, 'metadata', 'generation') &&
  ['replicas', 'updatedReplicas', 'readyReplicas'].every(
    (field) => (getNumberAtPath(workload, 'status', field) || 0) === getNumberAtPath(workload, 'spec', 'replicas'),
  );

const isSettled = async ({ context: { kube }, namespace }: HelmApp): Promise<boolean> =>
  (await listLiveObjects(kube, namespace, 'Deployment')).every(isRolledOut) &&
  (await listLiveObjects(kube, namespace, 'StatefulSet')).every(isRolledOut) &&
  (await listLiveObjects(kube, namespace, 'PersistentVolumeClaim')).every(
    (claim) => getStringAtPath(claim, 'status', 'phase') === 'Bound',
  );

/** The next run would watch a dead run's Lease for 30 seconds. It takes a Lease without a holder at once. */
const expireLeases = async ({ context: { kube }, namespace }: HelmApp): Promise<void> => {
  const path = apiPaths.leases(namespace);
  for (const { metadata } of await kube.list(path))
    await kube.merge(`${path}/${metadata.name}`, { spec: { holderIdentity: null } });
};

export const openTeam = async (context: SuiteContext, { name, tool, layout }: History): Promise<Team> => {
  const { stack, kube } = context;
  const app = await openHelmApp(context, `history-${name}`, tool === 'helm-3' ? 3 : 4);
  const { namespace } = app;
  const logFolder = join(stack.folders.run, 'logs', `history-${name}`);
  fs.mkdirSync(logFolder);
  for (const claim of CLAIM_NAMES) await kube.create(VOLUMES_PATH, buildVolume(namespace, claim));
  if (!layout.hasRoutesInFiles)
    await app.kubectl(['apply', '-f', '-'], toListJson(layout.services.map((route) => buildRoute(route, namespace))));

  const writeFiles: Team['writeFiles'] = (version) => {
    const chart = join(logFolder, version.commit);
    const manifest = join(chart, 'templates/all.yaml');
    const objects = buildApplicationObjects(layout, version, namespace);
    fs.mkdirSync(join(chart, 'templates'), { recursive: true });
    fs.writeFileSync(join(chart, 'Chart.yaml'), stringify({ apiVersion: 'v2', name: 'shop', version: '1.0.0' }));
    fs.writeFileSync(manifest, objects.map((object) => stringify(object, { version: '1.1' })).join('---\n'));
    return isHelmTool(tool) ? chart : manifest;
  };

  const deploy: Team['deploy'] = async (version, { forceConflicts }) => {
    const path = writeFiles(version);
    const force = forceConflicts ? ['--force-conflicts'] : [];
    if (isHelmTool(tool)) {
      const { ok, output } = await app.helm('upgrade', '--install', 'shop', path, ...force);
      if (!ok) throw new Error(`the team's own \`helm upgrade\` failed: ${output}`);
    } else await app.kubectl(['apply', `--server-side=${tool === 'server-side'}`, '-f', path, ...force]);
  };

  const listHelmObjects: Team['listHelmObjects'] = async () => {
    if (!isHelmTool(tool)) return [];
    const { ok, output } = await app.helm('get', 'manifest', 'shop');
    if (!ok) throw new Error(`\`helm get manifest\` failed: ${output}`);
    return parseAllDocuments(output)
      .flatMap((document) => (document.toJS() as KubeObject | null) ?? [])
      .map((object) => `${getStringAtPath(object, 'kind')}/${object.metadata.name}`);
  };

  const startJob = ({ inputs, runNumber, attempt }: WorkflowJob, kubeconfig: string) => {
    const { command = 'run' } = inputs;
    const environment = {
      GITHUB_RUN_ID: String(1000 + runNumber),
      GITHUB_RUN_NUMBER: String(runNumber),
      GITHUB_RUN_ATTEMPT: String(attempt),
      GITHUB_SHA: String(runNumber).padStart(40, 'a'),
      GITHUB_WORKSPACE: logFolder,
      // A later push may not control an earlier push's rollout, so the team starts commands by hand.
      GITHUB_EVENT_NAME: command === 'run' ? 'push' : 'workflow_dispatch',
      GITHUB_WORKFLOW: command,
      // These save CPU time in the action and in Helm, which both start hundreds of times.
      NODE_COMPILE_CACHE: join(stack.folders.data, 'compile-cache'),
      GOGC: '400',
    };
    const action = app.start({ ...inputs, kubeconfig }, { environment });
    const done = action.done.then((run) => {
      const log = run.log.replaceAll(/^::add-mask::.*\n/gm, '');
      const text = [JSON.stringify(inputs), log, JSON.stringify(run.result, null, 2), run.summary].join('\n\n');
      fs.writeFileSync(join(logFolder, `run-${runNumber}-${attempt}-${command}.log`), text);
      return run;
    });
    return { ...action, done };
  };

  // Helm reaches the cluster through the same proxy, so the kill cuts it off too, as the loss of a runner does.
  const runUntilKilled: Team['runUntilKilled'] = async (job, at) => {
    const proxy = await startCrashProxy({
      certificate: stack.certificate,
      key: fs.readFileSync(join(stack.folders.run, 'certs/apiserver.key'), 'utf8'),
      point: {
        when: 'after',
        isAt: ({ index, request }) => (typeof at === 'number' ? index === at : at.test(request)),
      },
      crash: () => {
        action.kill('SIGKILL');
        return 'dead';
      },
    });
    const action = startJob(job, app.kubeconfig.replaceAll(API_URL, proxy.url));
    const run = await action.done.finally(proxy.close);
    const writes = proxy.writes.map(({ index, stage, request }) => `${index} ${stage}: ${request}\n`);
    fs.writeFileSync(join(logFolder, `run-${job.runNumber}-writes.log`), writes.join(''));
    if (proxy.getCrash() === undefined) return run;
    await expireLeases(app);
    return null;
  };

  return {
    ...{ app, logFolder, writeFiles, deploy, listHelmObjects, runUntilKilled },
    run: (job) => startJob(job, app.kubeconfig).done,
    settle: async () => {
      await waitForCondition('the workloads have rolled out', () => isSettled(app));
      return takeClusterSnapshot(kube, namespace);
    },
    close: async () => {
      fs.rmSync(app.folder, { recursive: true, force: true });
      await kube.call('DELETE', `${apiPaths.namespaces()}/${namespace}`);
      await kube.call('DELETE', `${VOLUMES_PATH}?labelSelector=namespace=${namespace}`);
    },
  };
};
