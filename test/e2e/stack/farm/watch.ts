import { readFileSync } from 'node:fs';
import type http from 'node:http';
import https from 'node:https';
import { createInterface } from 'node:readline';

/** A cache that a list and watch keeps in sync with the cluster's objects of one kind. */
export interface WatchCache<T> {
  upsert(object: T): void;
  remove(uid: string, resourceVersion?: string): void;
  /** Drops every cached object whose uid is not in this set. */
  keep(uids: ReadonlySet<string>): void;
}

interface ObjectWithUid {
  readonly metadata: { readonly uid: string; readonly resourceVersion?: string };
}

type OpenApiStream = (path: string) => Promise<http.IncomingMessage>;

/** The stack writes its kubeconfig as JSON. */
const createApiStreamOpener = (kubeconfigFile: string): OpenApiStream => {
  const kubeconfig = JSON.parse(readFileSync(kubeconfigFile, 'utf8'));
  const { server, 'certificate-authority-data': certificate } = kubeconfig.clusters[0].cluster;
  const options = {
    ca: Buffer.from(certificate, 'base64'),
    headers: { authorization: `Bearer ${kubeconfig.users[0].user.token}` },
    agent: new https.Agent({ keepAlive: true }),
  };
  return (path) =>
    new Promise((resolve, reject) => {
      https
        .get(new URL(path, server), options, (response) => {
          if (response.statusCode === 200) return resolve(response);
          response.resume();
          return reject(new Error(`${path}: ${response.statusCode}`));
        })
        .on('error', reject);
    });
};

const listAndWatch = async <T extends ObjectWithUid>(
  open: OpenApiStream,
  path: string,
  cache: WatchCache<T>,
): Promise<void> => {
  let body = '';
  for await (const chunk of await open(path)) body += chunk;
  const list = JSON.parse(body) as { metadata: { resourceVersion: string }; items: T[] };
  cache.keep(new Set(list.items.map((item) => item.metadata.uid)));
  list.items.forEach(cache.upsert);

  const watch = `${path}?watch=true&resourceVersion=${list.metadata.resourceVersion}`;
  for await (const line of createInterface({ input: await open(watch) })) {
    const { type, object } = JSON.parse(line) as { type: string; object: T };
    if (type === 'ERROR') return;
    if (type === 'DELETED') cache.remove(object.metadata.uid, object.metadata.resourceVersion);
    else cache.upsert(object);
  }
};

/** Keeps a cache in sync with the objects at an API path until the process ends. */
export const listAndWatchForever = async <T extends ObjectWithUid>(
  kubeconfigFile: string,
  path: string,
  cache: WatchCache<T>,
  onError = (error: Error): void => console.error(`watch: ${error.message}`),
): Promise<never> => {
  const open = createApiStreamOpener(kubeconfigFile);
  for (;;) {
    await listAndWatch(open, path, cache).catch(onError);
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
};
