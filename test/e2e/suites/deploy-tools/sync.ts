// Lets Argo CD or Flux sync a team's repository, with pruning and self-heal.

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parse } from 'yaml';
import { getArrayAtPath, getStringAtPath, type KubeObject } from '../../harness/json.ts';
import { ARGO_CD_NAMESPACE, SYNC_INTERVAL } from '../../stack/gitops.ts';
import { applyStackObjects } from '../../stack/meshes/mesh.ts';
import type { StackUser } from '../../stack/settings.ts';
import type { Team } from './team.ts';
import { GITOPS_GUIDE, readGuideBlock } from './workflow.ts';

export const MANIFESTS_FOLDER = 'deploy/checkout';

export interface Sync {
  /** The tool's name in the audit log. */
  readonly user: StackUser;
  /** Reads the Application or the Kustomization. */
  read(): Promise<KubeObject>;
  /** Resolves when the tool reports that the cluster matches the head of its branch. */
  waitUntilSynced(): Promise<void>;
}

export type StartSync = (team: Team, branch: string) => Promise<Sync>;

const createSync = (
  team: Team,
  { user, path, branch }: { readonly user: StackUser; readonly path: string; readonly branch: string },
  isSynced: (status: unknown, head: string) => boolean,
): Sync => {
  const { kube } = team.context;
  const read = (): Promise<KubeObject> => kube.get(path);
  team.onClose(async () => {
    fs.writeFileSync(join(team.folder, `../logs/${team.namespace}.json`), JSON.stringify(await read()));
    await kube.call('DELETE', path);
  });
  const waitUntilSynced = async (): Promise<void> => {
    const head = await team.readHead(branch);
    await kube.until(`${user} to sync ${head}`, async () => isSynced((await read()).status, head));
  };
  return { user, read, waitUntilSynced };
};

export const createApplication = async (
  team: Team,
  branch: string,
  ignoreRules: { readonly syncPolicy?: object } = {},
): Promise<Sync> => {
  const { context, namespace } = team;
  const applications = `/apis/argoproj.io/v1alpha1/namespaces/${ARGO_CD_NAMESPACE}/applications`;
  await context.kube.create(`${applications}?fieldValidation=Strict`, {
    apiVersion: 'argoproj.io/v1alpha1',
    kind: 'Application',
    metadata: { name: namespace },
    spec: {
      ...ignoreRules,
      project: 'default',
      source: { repoURL: `file://${team.remote}`, targetRevision: branch, path: MANIFESTS_FOLDER },
      destination: { server: 'https://kubernetes.default.svc', namespace },
      syncPolicy: { ...ignoreRules.syncPolicy, automated: { prune: true, selfHeal: true } },
    },
  });
  return createSync(
    team,
    { user: 'argocd', path: `${applications}/${namespace}`, branch },
    (status, head) =>
      getStringAtPath(status, 'sync', 'revision') === head &&
      getStringAtPath(status, 'sync', 'status') === 'Synced' &&
      getStringAtPath(status, 'operationState', 'phase') !== 'Running',
  );
};

export const syncWithArgoCd: StartSync = (team, branch) =>
  createApplication(team, branch, parse(readGuideBlock(team, GITOPS_GUIDE, 'kind: Application')).spec);

/** Does the work of source-controller: serves each new commit as an archive, and names it in the source's status. */
const serveBranch = async (team: Team, branch: string, sourcePath: string): Promise<void> => {
  const archives = new Map<string | undefined, Buffer>();
  const server = http.createServer(({ url }, response) => response.end(archives.get(url))).listen(0, '127.0.0.1');
  await once(server, 'listening');
  let isOpen = true;
  const publishCommits = async (): Promise<void> => {
    for (; isOpen; await sleep(1000)) {
      const head = await team.readHead(branch);
      const path = `/${head}.tar.gz`;
      if (archives.has(path)) continue;
      await team.run(['git', 'archive', `--output=${join(team.folder, path)}`, head], team.remote);
      const archive = fs.readFileSync(join(team.folder, path));
      archives.set(path, archive);
      const artifact = {
        path,
        url: `http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`,
        revision: `${branch}@sha1:${head}`,
        digest: `sha256:${createHash('sha256').update(archive).digest('hex')}`,
        lastUpdateTime: new Date().toISOString(),
      };
      await team.context.kube.merge(`${sourcePath}/status`, { status: { artifact } });
    }
  };
  const publishing = publishCommits().catch((error) => team.expect('the source is published', String(error), null));
  team.onClose(async () => {
    isOpen = false;
    await publishing;
    server.close();
  });
};

export const syncWithFlux: StartSync = async (team, branch) => {
  const { context, namespace } = team;
  const kustomization = parse(readGuideBlock(team, GITOPS_GUIDE, 'kind: Kustomization'));
  const metadata = { name: namespace, namespace: kustomization.metadata.namespace };
  const source = {
    apiVersion: 'source.toolkit.fluxcd.io/v1',
    kind: 'GitRepository',
    metadata,
    spec: { url: 'https://git.example/checkout', interval: SYNC_INTERVAL, ref: { branch } },
  };
  const sourceRef = { kind: source.kind, name: metadata.name };
  const spec = { ...kustomization.spec, sourceRef, path: MANIFESTS_FOLDER, interval: SYNC_INTERVAL, prune: true };
  await applyStackObjects(context.stack, [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: metadata.namespace } },
    source,
    { ...kustomization, metadata, spec },
  ]);
  const toPath = (apiVersion: string, plural: string): string =>
    `/apis/${apiVersion}/namespaces/${metadata.namespace}/${plural}/${metadata.name}`;
  await serveBranch(team, branch, toPath(source.apiVersion, 'gitrepositories'));
  return createSync(
    team,
    { user: 'flux', path: toPath(kustomization.apiVersion, 'kustomizations'), branch },
    (status, head) =>
      getStringAtPath(status, 'lastAppliedRevision').endsWith(head) &&
      getArrayAtPath(status, 'conditions').some(
        (condition) =>
          getStringAtPath(condition, 'type') === 'Ready' && getStringAtPath(condition, 'status') === 'True',
      ),
  );
};
