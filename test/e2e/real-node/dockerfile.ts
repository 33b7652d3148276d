// Builds the CLI's image from the repository's Dockerfile, without Docker. Local layers replace the base images, and an
// instruction that this file does not implement is an error.
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { BIN } from '../stack/settings.ts';

const ROOT = join(import.meta.dirname, '../../..');
/** The layers `base` and `nodejs` of build.sh replace this image. */
const BASE_IMAGE = /^node:24-alpine(@sha256:\w+)?$/;
/** The stack's kubectl replaces this file of another image. */
const KUBECTL_SOURCE = /^registry\.k8s\.io\/kubectl:\S+ \/bin\/kubectl$/;

export interface DockerfileImage {
  /** A tar of the files that the Dockerfile copies. */
  readonly layer: Buffer<ArrayBuffer>;
  readonly config: { readonly Env: readonly string[]; readonly User: string; readonly Entrypoint: readonly string[] };
}

const readLines = (file: string): readonly string[] =>
  fs
    .readFileSync(join(ROOT, file), 'utf8')
    .split('\n')
    .filter((line) => /^[^#]/.test(line));

const resolveCopySource = (source: string, image: string | undefined): string => {
  if (image !== undefined) {
    if (!KUBECTL_SOURCE.test(`${image} ${source}`)) throw new Error(`nothing replaces ${source} of ${image}`);
    return join(BIN, 'kubectl');
  }
  if (!readLines('.dockerignore').includes(`!${source}`)) throw new Error(`.dockerignore leaves out ${source}`);
  return join(ROOT, source);
};

const copyFiles = (words: readonly string[], stages: ReadonlyMap<string, string>, folder: string): void => {
  const stage = /^--from=(.*)/.exec(words[0] ?? '')?.[1];
  const destination = words.at(-1) ?? '';
  for (const source of words.slice(stage === undefined ? 0 : 1, -1)) {
    const path = resolveCopySource(source, stage && (stages.get(stage) ?? stage));
    const name = destination.endsWith('/') && fs.statSync(path).isFile() ? basename(source) : '';
    fs.cpSync(path, join(folder, destination, name), { recursive: true, dereference: true });
  }
};

export const buildDockerfileImage = (): DockerfileImage => {
  const folder = fs.mkdtempSync(join(tmpdir(), 'canary-rollout-image-'));
  const stages = new Map<string, string>();
  const config = { Env: ['PATH=/usr/local/bin:/usr/bin:/bin'], User: '', Entrypoint: [] };
  try {
    for (const line of readLines('Dockerfile')) {
      const [instruction, ...words] = line.split(' ');
      const [first = '', , stage = ''] = words;
      if (instruction === 'FROM') stages.set(stage, first);
      else if (!BASE_IMAGE.test(stages.get('') ?? '')) throw new Error(`nothing replaces the base image of: ${line}`);
      else if (instruction === 'COPY') copyFiles(words, stages, folder);
      else if (instruction === 'ENV') config.Env.push(...words);
      else if (instruction === 'USER') config.User = first;
      else if (instruction === 'ENTRYPOINT') config.Entrypoint = JSON.parse(words.join(' '));
      else throw new Error(`dockerfile.ts does not implement: ${line}`);
    }
    fs.chmodSync(folder, 0o755);
    const tarFlags = ['--sort=name', '--mtime=@0', '--owner=0', '--group=0', '-C', folder, '-cf', '-', '.'];
    return { layer: Buffer.from(execFileSync('tar', tarFlags, { maxBuffer: 256 << 20 })), config };
  } finally {
    fs.rmSync(folder, { recursive: true });
  }
};
