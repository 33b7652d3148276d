import { readFileSync } from 'node:fs';
import type http from 'node:http';
import https from 'node:https';
import { createInterface } from 'node:readline';

/** Keeps what it needs of the objects of a kind, as the cluster has them. */
export interface Mirror<T> {
  upsert(object: T): void;
  remove(uid: string): void;
  /** Drops every object that is not listed. */
  keep(uids: ReadonlySet<string>): void;
}

interface Identified {
  readonly metadata: { readonly uid: string };
}

type Open = (path: string) => Promise<http.IncomingMessage>;

/** The stack writes its kubeconfig as JSON. */
const openerOf = (kubeconfigFile: string): Open => {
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

const follow = async <T extends Identified>(open: Open, path: string, mirror: Mirror<T>): Promise<void> => {
  let body = '';
  for await (const chunk of await open(path)) body += chunk;
  const list = JSON.parse(body) as { metadata: { resourceVersion: string }; items: T[] };
  mirror.keep(new Set(list.items.map((item) => item.metadata.uid)));
  list.items.forEach(mirror.upsert);

  const watch = `${path}?watch=true&resourceVersion=${list.metadata.resourceVersion}`;
  for await (const line of createInterface({ input: await open(watch) })) {
    const { type, object } = JSON.parse(line) as { type: string; object: T };
    if (type === 'ERROR') return;
    if (type === 'DELETED') mirror.remove(object.metadata.uid);
    else mirror.upsert(object);
  }
};

/** Keeps a mirror in step with the objects at a path until the process ends. */
export const followForever = async <T extends Identified>(
  kubeconfigFile: string,
  path: string,
  mirror: Mirror<T>,
): Promise<never> => {
  const open = openerOf(kubeconfigFile);
  for (;;) {
    await follow(open, path, mirror).catch((error: Error) => console.error(`watch: ${error.message}`));
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
};
