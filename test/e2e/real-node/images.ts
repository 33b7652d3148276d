// Assembles OCI images from the layers of build.sh, and pushes them to a registry over plain HTTP.
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { join } from 'node:path';
import { BIN } from '../stack/settings.ts';
import { pushDockerfileImage } from './dockerfile.ts';

const OCI = 'application/vnd.oci.image';

interface ImageRecipe {
  /** The path in the registry. The default is the recipe's name. */
  readonly path?: string;
  /** The layers on top of `base`, named after the steps of build.sh. */
  readonly layers: readonly string[];
  readonly command: readonly string[];
  /** Each tag sets the container's VERSION and FAULT variables. `v1` and `v2` name no fault, so they are healthy. */
  readonly tags: readonly string[];
}

const IMAGES = {
  pause: { layers: [], command: ['sh', '-c', 'trap exit TERM INT; sleep 2147483647 & wait'], tags: ['1'] },
  kubectl: { layers: ['kubectl'], command: ['sh'], tags: ['1'] },
  // The repository's Dockerfile builds this image. The layers replace its base image.
  cli: { layers: ['nodejs'], command: [], tags: ['1'] },
  traefik: { layers: ['traefik'], command: ['traefik'], tags: ['1'] },
  prometheus: { layers: ['prometheus'], command: ['prometheus'], tags: ['1'] },
  client: { layers: ['nodejs', 'client'], command: ['node', 'client.ts'], tags: ['1'] },
  express: {
    layers: ['nodejs', 'express'],
    command: ['node', 'server.js'],
    tags: [
      'v1',
      'v2',
      'hang',
      'not-found',
      'empty',
      'leak',
      'unauthorized',
      'fail50',
      'fail100',
      'fail-pay',
      'v3',
      'bad-migration',
      'bad-worker',
      'job-errors',
      'caught',
    ],
  },
  otel: {
    layers: ['nodejs', 'otel'],
    command: ['node', 'server.js'],
    tags: ['v1', 'v2', 'fail-every-3', 'fail-every-200', 'fail-every-200-v2'],
  },
  queue: {
    layers: [],
    command: ['sh', '-c', 'trap exit TERM; sleep 2147483647 & wait'],
    tags: ['v1', 'v2', 'fail100'],
  },
  fastapi: {
    layers: ['fastapi'],
    command: ['python3', '-m', 'uvicorn', 'main:app', '--host', '0.0.0.0', '--port', '8080'],
    tags: ['v1', 'v2', 'hang', 'fail50', 'slow', 'fail-pay', 'job-errors'],
  },
  django: {
    layers: ['django'],
    command: ['python3', '-m', 'gunicorn', '--bind', '0.0.0.0:8080', 'shop'],
    tags: ['v1', 'v2', 'fail-pay'],
  },
  flask: {
    layers: ['flask'],
    command: ['python3', '-m', 'gunicorn', '--bind', '0.0.0.0:8080', 'shop:app'],
    tags: ['v1', 'v2', 'fail-pay', 'hang-pay'],
  },
  php: {
    layers: ['php'],
    command: ['apache2', '-f', '/app/httpd.conf', '-DFOREGROUND'],
    tags: ['v1', 'v2', 'fail-pay', 'hang'],
  },
  spring: { layers: ['spring'], command: ['/opt/java/bin/java', '-jar', 'app.jar'], tags: ['v1', 'v2'] },
  invoices: {
    layers: ['spring'],
    command: ['/opt/java/bin/java', '@invoices.options', '-jar', 'app.jar'],
    tags: ['v1', 'v2', 'slow'],
  },
  grpc: { layers: ['grpc'], command: ['./pricing'], tags: ['v1', 'v2', 'hang'] },
  redis: { layers: ['redis'], command: ['redis-server', '--protected-mode', 'no', '--save', ''], tags: ['7'] },
  'redis-worker': { layers: ['redis-worker'], command: ['python3', 'worker.py'], tags: ['v1', 'v2', 'stall'] },
  caddy: { layers: ['caddy'], command: ['caddy', 'run', '--config', '/etc/caddy/Caddyfile'], tags: ['2'] },
  podinfo: {
    path: 'stefanprodan/podinfo',
    layers: ['podinfo'],
    command: ['./podinfo'],
    tags: ['6.9.0', '6.9.1', '6.9.2'],
  },
} as const satisfies Readonly<Record<string, ImageRecipe>>;

export type ImageName = keyof typeof IMAGES;

/** The images that every run needs in addition to its apps. */
export const PLATFORM_IMAGES: readonly ImageName[] = ['pause', 'kubectl', 'traefik', 'prometheus', 'client', 'queue'];

export const listImageLayers = (names: readonly ImageName[]): readonly string[] => [
  ...new Set(['base', ...names.flatMap((name) => IMAGES[name].layers)]),
];

interface Descriptor {
  readonly mediaType: string;
  readonly digest: string;
  readonly size: number;
}

const computeDigest = (bytes: Buffer): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`;

const fetchOrThrow = async (url: URL, options: RequestInit): Promise<Response> => {
  const response = await fetch(url, options);
  if (!response.ok) throw new Error(`${options.method} ${url}: ${response.status} ${await response.text()}`);
  return response;
};

/**
 * Pushes a blob with a monolithic upload:
 * https://github.com/opencontainers/distribution-spec/blob/v1.1.0/spec.md#post-then-put
 */
const pushBlob = async (repository: URL, body: Buffer<ArrayBuffer>, mediaType: string): Promise<Descriptor> => {
  const digest = computeDigest(body);
  if (!(await fetch(new URL(`blobs/${digest}`, repository), { method: 'HEAD' })).ok) {
    const session = await fetchOrThrow(new URL('blobs/uploads/', repository), { method: 'POST' });
    const upload = new URL(session.headers.get('location') ?? '', repository);
    upload.searchParams.set('digest', digest);
    await fetchOrThrow(upload, { method: 'PUT', body, headers: { 'content-type': 'application/octet-stream' } });
  }
  return { mediaType, digest, size: body.length };
};

const pushTag = async (
  repository: URL,
  image: ImageRecipe,
  layers: readonly Descriptor[],
  tag: string,
): Promise<string> => {
  const env = ['PATH=/usr/local/bin:/usr/bin:/bin', `VERSION=${tag}`, `FAULT=${tag}`];
  const imageConfig = {
    architecture: 'amd64',
    os: 'linux',
    config: { Cmd: image.command, WorkingDir: '/app', Env: env },
    rootfs: { type: 'layers', diff_ids: layers.map(({ digest }) => digest) },
  };
  const config = await pushBlob(repository, Buffer.from(JSON.stringify(imageConfig)), `${OCI}.config.v1+json`);
  const mediaType = `${OCI}.manifest.v1+json`;
  const body = Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, config, layers }));
  await fetchOrThrow(new URL(`manifests/${tag}`, repository), {
    method: 'PUT',
    body,
    headers: { 'content-type': mediaType },
  });
  return computeDigest(body);
};

const getImagePath = (name: ImageName): string => {
  const { path = name }: ImageRecipe = IMAGES[name];
  return path;
};

export interface PushedImages {
  readonly registry: string;
  byTag(name: ImageName, tag: string): string;
  /** Returns a reference by digest, for an image whose only tag is `1`. */
  byDigest(name: ImageName): string;
}

export const pushImages = async (registry: string, names: readonly ImageName[]): Promise<PushedImages> => {
  const digests = new Map<string, string>();
  for (const name of names) {
    if (name === 'cli') {
      digests.set(name, await pushDockerfileImage(`${registry}/${name}:1`));
      continue;
    }
    const repository = new URL(`http://${registry}/v2/${getImagePath(name)}/`);
    const layers: Descriptor[] = [];
    for (const layer of listImageLayers([name])) {
      const tar = fs.readFileSync(join(BIN, 'real-node/layers', `${layer}.tar`));
      layers.push(await pushBlob(repository, tar, `${OCI}.layer.v1.tar`));
    }
    for (const tag of IMAGES[name].tags) digests.set(name, await pushTag(repository, IMAGES[name], layers, tag));
  }
  return {
    registry,
    byTag: (name, tag) => `${registry}/${getImagePath(name)}:${tag}`,
    byDigest: (name) => `${registry}/${getImagePath(name)}@${digests.get(name)}`,
  };
};
