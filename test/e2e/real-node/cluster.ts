// The cluster under test, reached only through kubectl and the KUBECONFIG of this process.
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { BIN, manifests } from '../stack/settings.ts';
import type { Images } from './images.ts';

/** The namespace of Traefik and Prometheus, and the prefix of every case's namespace. */
export const PLATFORM = 'canary-e2e';

export const kubectl = (args: readonly string[], input = ''): Promise<string> =>
  new Promise((resolve, reject) => {
    const child = execFile(join(BIN, 'kubectl'), args, { maxBuffer: 64 << 20 }, (error, output) =>
      error === null ? resolve(output) : reject(error),
    );
    // kubectl may exit without reading its input; its exit code tells.
    child.stdin?.on('error', () => undefined).end(input);
  });

/** A file of manifests/ with its `${name}` filled in. */
export const manifest = (file: string, values: Readonly<Record<string, string | number>>): string =>
  fs
    .readFileSync(join(import.meta.dirname, 'manifests', file), 'utf8')
    .replaceAll(/\$\{(\w+)\}/g, (_, name: string) => {
      if (values[name] === undefined) throw new Error(`${file} needs a value for ${name}`);
      return String(values[name]);
    });

export const until = async (what: string, limitMs: number, holds: () => Promise<boolean>): Promise<void> => {
  const deadline = Date.now() + limitMs;
  while (!(await holds())) {
    if (Date.now() > deadline) throw new Error(`timed out after ${limitMs / 1000} s waiting for ${what}`);
    await sleep(2_000);
  }
};

const platform = (images: Images): string =>
  manifest('platform.yaml', { traefik: images.byDigest('traefik'), prometheus: images.byDigest('prometheus') });

/** Leaves Gateway API CRDs alone that the cluster already has. */
export const installPlatform = async (images: Images): Promise<void> => {
  const crd = await kubectl(['get', 'crd', 'httproutes.gateway.networking.k8s.io', '--ignore-not-found']);
  if (crd === '') {
    await kubectl(['apply', '--server-side', '-f', manifests('gatewayapi')]);
    await kubectl(['wait', '--for=condition=Established', 'crd', '--all']);
  }
  await kubectl(['apply', '-f', '-'], platform(images));
  for (const name of ['traefik', 'prometheus'])
    await kubectl(['-n', PLATFORM, 'rollout', 'status', `deployment/${name}`, '--timeout=5m']);
};

export const removePlatform = async (images: Images): Promise<void> => {
  await kubectl(['delete', '--wait=false', '-f', '-'], platform(images));
};
