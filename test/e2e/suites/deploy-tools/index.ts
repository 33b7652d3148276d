// Plays the guides for teams whose own tool deploys, against the real Argo CD, kustomize-controller and Helmfile.

import { deleteCostlyObjects } from '../../harness/abandon.ts';
import type { E2eSuite } from '../../harness/suite.ts';
import { formatAlignedTable } from '../../harness/table.ts';
import { startArgoCd, startKustomizeController } from '../../stack/gitops.ts';
import { isOldestKubernetes } from '../../stack/oldest.ts';
import type { HelmMajor } from '../whole/app.ts';
import { playApplyGuide, playPromotionGuide, playVerdictGuide } from './gitops.ts';
import { playHelmfileAdditions, playHelmfileRemovals, playHelmInput } from './helm.ts';
import { playArgoCdHook } from './hook.ts';
import { syncWithArgoCd, syncWithFlux } from './sync.ts';
import { Team } from './team.ts';

interface DeployToolCase {
  /** The name for `--only`, and of the case's namespace. */
  readonly name: string;
  readonly helm?: HelmMajor;
  play(team: Team): Promise<void>;
}

const CASES: readonly DeployToolCase[] = [
  { name: 'argocd-verdict', play: (team) => playVerdictGuide(team, syncWithArgoCd) },
  { name: 'argocd-apply', play: (team) => playApplyGuide(team, syncWithArgoCd) },
  { name: 'argocd-promotion', play: (team) => playPromotionGuide(team, syncWithArgoCd) },
  { name: 'argocd-hook', play: playArgoCdHook },
  { name: 'flux-verdict', play: (team) => playVerdictGuide(team, syncWithFlux) },
  { name: 'flux-apply', play: (team) => playApplyGuide(team, syncWithFlux) },
  { name: 'flux-promotion', play: (team) => playPromotionGuide(team, syncWithFlux) },
  { name: 'helmfile-removals', play: playHelmfileRemovals },
  { name: 'helmfile-additions', play: playHelmfileAdditions },
  { name: 'helmfile-helm3', play: playHelmfileAdditions, helm: 3 },
  { name: 'helm-upgrade', play: playHelmInput },
];
const MAX_CONCURRENT_CASES = 4;
const TABLE_HEADER = ['case', 'release', 'outcome', 'requests', 'lost', 'failed by the bad version'];

export const deployToolsSuite: E2eSuite = {
  name: 'deploy-tools',
  title: 'the guides for Argo CD, Flux and Helmfile work as written, with the real tools',
  runsAlone: true,
  components: ['gitops'],
  needsHelm: true,
  run: async (context) => {
    const { stack, claims, only } = context;
    if (isOldestKubernetes()) return claims.note('not run', 'these tools do not support the oldest Kubernetes');
    const cases = CASES.filter(({ name }) => only.length === 0 || only.includes(name));
    if (cases.some(({ name }) => name.startsWith('argocd-'))) await startArgoCd(stack);
    if (cases.some(({ name }) => name.startsWith('flux-'))) await startKustomizeController(stack);
    const runs = cases.map(({ name, helm = 4, play }) => ({ play, team: new Team(context, name, helm) }));
    const queue = runs.values();
    const runWorker = async (): Promise<void> => {
      for (const { play, team } of queue) {
        try {
          await team.open();
          await play(team);
        } catch (error) {
          claims.claim(`${team.namespace}: the case finishes without an exception`, false, String(error));
        }
        await team.close();
        await deleteCostlyObjects(context, team.namespace);
      }
    };
    await Promise.all(Array.from({ length: MAX_CONCURRENT_CASES }, runWorker));
    const rows = runs.flatMap(({ team }) => team.rows.map((row) => [team.namespace, ...row]));
    claims.print(`\n${formatAlignedTable([TABLE_HEADER, ...rows])}\n`);
  },
};
