// The cluster under test, reached only through kubectl and the KUBECONFIG of this process.

import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { waitForCrds } from '../stack/established.ts';
import { BIN, getManifestsFolder } from '../stack/settings.ts';
import type { PushedImages } from './images.ts';

/** The namespace of Traefik and Prometheus, and the prefix of every case's namespace. */
export const PLATFORM_NAMESPACE = 'canary-e2e';

export const runClusterKubectl = (args: readonly string[], input = ''): Promise<string> =>
  new Promise((resolve, reject) => {
    const child = execFile(join(BIN, 'kubectl'), args, { maxBuffer: 64 << 20 }, (error, output) =>
      error === null ? resolve(output) : reject(error),
    );
    // kubectl may exit without reading its input. Its exit code reports any failure.
    child.stdin?.on('error', () => undefined).end(input);
  });

/** Reads a file from manifests/, and fills in its `${name}` placeholders. */
export const renderManifestFile = (file: string, values: Readonly<Record<string, string | number>>): string =>
  fs
    .readFileSync(join(import.meta.dirname, 'manifests', file), 'utf8')
    .replaceAll(/\$\{(\w+)\}/g, (_, name: string) => {
      if (values[name] === undefined) throw new Error(`${file} needs a value for ${name}`);
      return String(values[name]);
    });

export const pollUntilTrue = async (
  description: string,
  timeoutMs: number,
  check: () => Promise<boolean>,
): Promise<void> => {
  const deadline = Date.now() + timeoutMs;
  while (!(await check())) {
    if (Date.now() > deadline) throw new Error(`timed out after ${timeoutMs / 1000} s waiting for ${description}`);
    await sleep(2_000);
  }
};

const renderPlatformManifest = (images: PushedImages): string =>
  renderManifestFile('platform.yaml', {
    traefik: images.byDigest('traefik'),
    prometheus: images.byDigest('prometheus'),
  });

/** Installs Traefik and Prometheus. The Gateway API CRDs are installed only if the cluster does not have them. */
export const installPlatform = async (images: PushedImages): Promise<void> => {
  const crd = await runClusterKubectl(['get', 'crd', 'httproutes.gateway.networking.k8s.io', '--ignore-not-found']);
  if (crd === '') {
    await runClusterKubectl(['apply', '--server-side', '-f', getManifestsFolder('gatewayapi')]);
    await waitForCrds(runClusterKubectl);
  }
  await runClusterKubectl(['apply', '-f', '-'], renderPlatformManifest(images));
  for (const name of ['traefik', 'prometheus'])
    await runClusterKubectl(['-n', PLATFORM_NAMESPACE, 'rollout', 'status', `deployment/${name}`, '--timeout=5m']);
};

export const removePlatform = async (images: PushedImages): Promise<void> => {
  await runClusterKubectl(['delete', '--wait=false', '-f', '-'], renderPlatformManifest(images));
};
