// Plays the `*.yaml` of this folder: what people have and type, and the end that is right. README.md has the form.
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { z } from 'zod';
import type { KubeObject } from '../../sandbox/cluster/objects.ts';
import type { PrometheusOptions } from '../../sandbox/prometheus/index.ts';
import { type Inputs, inShop, type Release, type Shop } from '../acceptance/shop.ts';

const texts = z.array(z.string()).default([]);

const SCENARIO = z.strictObject({
  /** The sentence that names the test. */
  scenario: z.string(),
  /** Where people have it: a thread, or the command that makes it. */
  source: z.string(),
  with: z.record(z.string(), z.coerce.string()),
  /** What they call, as `httproute/web`; nobody when absent. */
  users: z.string().optional(),
  rps: z.number().default(50),
  /** `metric_relabel_configs` of the store: other frameworks have other names. */
  relabel: z
    .array(
      z.strictObject({
        source_labels: z.array(z.string()).optional(),
        regex: z.string().optional(),
        target_label: z.string().optional(),
        replacement: z.string().optional(),
        action: z.enum(['replace', 'drop', 'labeldrop']).optional(),
      }),
    )
    .default([]),
  /** What the store wants in the header `Authorization`; absent: nothing. */
  login: z.string().optional(),
  /** Files of the repository. */
  files: z.record(z.string(), z.string()).default({}),
  /** Variables of the job. */
  env: z.record(z.string(), z.string()).default({}),
  /** Kinds that the cluster does not know. */
  lacks: texts,
  /** `STATUS REASON-CODE`. */
  ends: z.string(),
  /** What must stand in the log, the annotations or the summary, and what must not. */
  shows: texts,
  hides: texts,
});

type Scenario = z.infer<typeof SCENARIO>;

/** In virtual time. An ALB takes two minutes for each weight. */
const JOB_MS = 30 * 60_000;

const QUICK: Inputs = { weights: '50', interval: '3s', drain: '1s' };

const read = (file: string): { readonly it: Scenario; readonly objects: readonly KubeObject[] } => {
  const [first, ...objects] = parseAllDocuments(readFileSync(join(import.meta.dirname, file), 'utf8'))
    .map((document): unknown => document.toJS())
    .filter((one) => one !== null);
  return { it: SCENARIO.parse(first), objects: objects as KubeObject[] };
};

const inNamespace = (one: KubeObject): KubeObject =>
  one.kind === 'Namespace' ? one : { ...one, metadata: { namespace: 'shop', ...one.metadata } };

/** Somebody paused it while it ran: one that is made paused never has pods. */
const unpaused = (one: KubeObject): KubeObject =>
  one.kind === 'Deployment' ? { ...one, spec: { ...(one.spec as object), paused: false } } : one;

const ready = async (shop: Shop, objects: readonly KubeObject[]): Promise<void> => {
  for (const { kind, metadata, spec } of objects) {
    const { replicas = 1 } = (spec ?? {}) as { replicas?: number };
    // One that never starts is not waited for.
    const isBroken = JSON.stringify(spec ?? {}).includes('-crash');
    if (kind === 'Deployment' && replicas > 0 && !isBroken)
      await shop.ready(metadata.namespace ?? 'shop', metadata.name);
  }
  // The proxies hear of the endpoints a moment later.
  await new Promise((resolve) => setTimeout(resolve, 500));
};

/** Where the cluster is, who may use it, and where the repository lies, in texts that are written out. */
const filled = (shop: Shop, workspace: string, texts: Inputs): Inputs => {
  const { clusters, users } = JSON.parse(shop.cluster.kubeconfig()) as {
    readonly clusters: readonly [{ readonly cluster: { readonly server: string } }];
    readonly users: readonly [{ readonly user: { readonly token: string } }];
  };
  const fill = (text: string): string =>
    text
      .replaceAll('{{server}}', clusters[0].cluster.server)
      .replaceAll('{{token}}', users[0].user.token)
      .replaceAll('{{store}}', shop.prometheus.url)
      .replaceAll('{{workspace}}', workspace);
  return Object.fromEntries(Object.entries(texts).map(([name, text]) => [name, fill(text)]));
};

const release = async (shop: Shop, it: Scenario): Promise<Release> => {
  const workspace = mkdtempSync(join(tmpdir(), 'scenario-'));
  try {
    for (const [path, text] of Object.entries(filled(shop, workspace, it.files))) {
      mkdirSync(dirname(join(workspace, path)), { recursive: true });
      writeFileSync(join(workspace, path), text);
    }
    const usual = it.users === undefined ? { prometheus: '' } : {};
    const inputs: Inputs = {
      image: '',
      route: '',
      deployment: '',
      ...QUICK,
      ...usual,
      ...filled(shop, workspace, it.with),
    };
    return await shop.release(inputs, { workspace, env: filled(shop, workspace, it.env), timeoutMs: JOB_MS });
  } finally {
    rmSync(workspace, { recursive: true, force: true });
  }
};

/** Without the lines' times, and with its spaces as people type them. */
const shownOf = ({ shown, annotations, summary, outputs }: Release): string =>
  [...shown, ...annotations.map(({ message }) => message), summary, outputs['reason'] ?? ''].join('\n');

const storeOf = ({ relabel, login }: Scenario): PrometheusOptions => ({
  scrapeIntervalMs: 1_000,
  relabel,
  ...(login !== undefined && { authorization: login }),
});

const CLOSED = /^(promoted|rolled-back|aborted|unchanged|rejected|planned)/;

const playFile = (file: string): void => {
  const { it, objects } = read(file);
  test(
    `${basename(file, '.yaml')}: ${it.scenario}`,
    inShop({ objects: [], prometheus: storeOf(it) }, async (shop) => {
      const placed = objects.map(inNamespace);
      shop.cluster.apply(placed.map(unpaused));
      for (const kind of it.lacks) shop.cluster.unserved.add(kind);
      await ready(shop, objects);
      shop.cluster.apply(placed.filter(({ spec }) => (spec as { paused?: boolean } | undefined)?.paused === true));
      if (it.users !== undefined) {
        shop.traffic.start({ rps: it.rps, target: it.users });
        await shop.measured();
      }

      // People have Services and Deployments with `canary` in their names.
      const own = new Set(shop.remains());
      const run = await release(shop, it);
      const shown = shownOf(run);

      expect(`${run.outputs['status']} ${run.outputs['reason-code']}`, shown).toBe(it.ends);
      expect(
        it.shows.filter((text) => !shown.includes(text)),
        shown,
      ).toEqual([]);
      expect(
        it.hides.filter((text) => shown.includes(text)),
        shown,
      ).toEqual([]);
      expect(shop.traffic.report().lostBy).toEqual({});
      if (CLOSED.test(it.ends)) await shop.until('the collector', () => shop.remains().every((one) => own.has(one)));
    }),
  );
};

const files = (): readonly string[] => globSync('*/**/*.yaml', { cwd: import.meta.dirname }).sort();

/** Each part has a test file of its own, so that they run side by side. */
const PARTS = 4;

export const playPart = (part: number): void =>
  files()
    .filter((_, index) => index % PARTS === part)
    .forEach(playFile);

/** So many, however many there are. */
const SOME = 30;

export const playSome = (): void =>
  files()
    .filter((_, index, all) => index % Math.ceil(all.length / SOME) === 0)
    .forEach(playFile);
