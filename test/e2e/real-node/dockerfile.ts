// Builds the CLI's image from the repository's Dockerfile with buildah. The node cannot pull, so layers of build.sh
// replace the base images.
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { BIN } from '../stack/settings.ts';

const ROOT = join(import.meta.dirname, '../../..');

/** The files that replace each base image, by the image's repository. buildah unpacks a tar. */
const SUBSTITUTES: Readonly<Record<string, readonly (readonly [source: string, destination: string])[]>> = {
  node: ['base', 'nodejs'].map((layer) => [join(BIN, `real-node/layers/${layer}.tar`), '/']),
  'registry.k8s.io/kubectl': [[join(BIN, 'kubectl'), '/bin/kubectl']],
};

type Buildah = (...args: readonly string[]) => Promise<string>;

/** Returns the flag that makes a build use a local image in place of this one. */
const buildSubstitute = async (buildah: Buildah, image: string): Promise<string> => {
  const files = SUBSTITUTES[image.split(':')[0] ?? ''];
  if (files === undefined) throw new Error(`nothing replaces the base image ${image}`);
  const container = await buildah('from', 'scratch');
  for (const [source, destination] of files) await buildah('add', container, fs.realpathSync(source), destination);
  await buildah('config', '--env', 'PATH=/usr/local/bin:/usr/bin:/bin', container);
  return `--build-context=${image}=container-image://${await buildah('commit', '--quiet', '--rm', container)}`;
};

/** Builds the image, pushes it over plain HTTP under this reference, and returns its digest. */
export const pushDockerfileImage = async (reference: string): Promise<string> => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'canary-rollout-image-'));
  // With its own storage and the vfs driver, buildah mounts nothing and leaves the machine's images alone.
  const storage = [`--root=${join(folder, 'root')}`, `--runroot=${join(folder, 'run')}`, '--storage-driver=vfs'];
  const buildah: Buildah = async (...args) =>
    (await promisify(execFile)('buildah', [...storage, ...args])).stdout.trim();
  try {
    const substitutes: string[] = [];
    for (const [, image = ''] of fs.readFileSync(join(ROOT, 'Dockerfile'), 'utf8').matchAll(/^FROM (\S+)/gm))
      substitutes.push(await buildSubstitute(buildah, image));
    await buildah('build', '--pull-never', '--isolation=chroot', ...substitutes, '--tag=cli', ROOT);
    const digestFile = join(folder, 'digest');
    await buildah('push', '--tls-verify=false', `--digestfile=${digestFile}`, 'cli', `docker://${reference}`);
    return fs.readFileSync(digestFile, 'utf8');
  } finally {
    fs.rmSync(folder, { recursive: true });
  }
};
