// Cases in which the cluster evicts and scales during a release, or the registry lacks the image.

import {
  expectReleaseOutcome,
  expectReportMatches,
  expectRolledBackByStep,
  formatSampleFailures,
  selectFailedSamples,
} from './assertions.ts';
import type { RealNodeCase } from './cases.ts';
import { pollUntilTrue } from './cluster.ts';
import type { CaseNamespace } from './scene.ts';
import { readCanaryWeight } from './watchdog.ts';

/** Evicts the canary's only pod through the Eviction API, as a drain does, and adds a pod to stable. */
const releaseWithEviction = async (scene: CaseNamespace, tag: string): ReturnType<CaseNamespace['finish']> => {
  const action = scene.start(tag, { weights: '20, 50', interval: '20s' });
  await pollUntilTrue('the first weight', 180_000, async () => (await readCanaryWeight(scene)) > 0);
  const name = await scene.kubectl([
    'get',
    'pods',
    '-l',
    'app=checkout-canary',
    '-o',
    'jsonpath={.items[0].metadata.name}',
  ]);
  const eviction = JSON.stringify({ apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name } });
  await scene.kubectl(
    ['create', '--raw', `/api/v1/namespaces/${scene.namespace}/pods/${name}/eviction`, '-f', '-'],
    eviction,
  );
  await scene.kubectl(['scale', 'deployment/checkout', '--replicas=3']);
  return scene.finish(tag, action);
};

const runGoodEvictedCase = async (scene: CaseNamespace): Promise<void> => {
  const release = await releaseWithEviction(scene, 'v2');
  expectReleaseOutcome(scene, release, 'promoted, completed');
  expectReportMatches(scene, release, 'names the eviction', /.*EvictionByEvictionAPI.*/);
  // The app has no preStop hook, so requests fail until the router has followed the eviction.
  const { samples } = release;
  scene.claim(
    'less than 1% of the requests fail',
    selectFailedSamples(samples).length < samples.length / 100,
    formatSampleFailures(samples),
  );
};

const runMistypedTagCase = async (scene: CaseNamespace): Promise<void> => {
  const image = await scene.kubectl([
    'get',
    'deployment/checkout',
    '-o',
    'jsonpath={.spec.template.spec.containers[0].image}',
  ]);
  const startedAt = Date.now();
  const release = await scene.release('v2', { image: `${image}-mistyped` });
  expectReleaseOutcome(scene, release, 'rolled-back, canary-not-ready');
  expectReportMatches(scene, release, 'says that the image does not exist', /does not exist/);
  const seconds = Math.round((release.run.endedAt - startedAt) / 1000);
  scene.claim('the release ends long before `ready-timeout`', seconds < 180, `${seconds} s`);
};

export const BUSY_CASES: readonly RealNodeCase[] = [
  {
    name: 'evicted',
    title: "a good canary's only pod is evicted, and stable is scaled",
    app: 'express',
    play: runGoodEvictedCase,
  },
  {
    name: 'evicted-bad',
    title: "a bad canary's only pod is evicted, and stable is scaled",
    app: 'express',
    play: async (scene) => expectRolledBackByStep(scene, await releaseWithEviction(scene, 'unauthorized'), 1),
  },
  { name: 'mistyped-tag', title: 'the registry never gets the image', app: 'express', play: runMistypedTagCase },
];
