import { spawnSync } from 'node:child_process';
import { listWorkspaceYamlFiles } from '../../bootstrap/files/workspace-folder.ts';
import type { CliContext } from '../subcommand.ts';

/** Lists the YAML files that a workflow's checkout can have, which excludes those that Git ignores. */
export const listRepositoryYamlFiles = ({ workspace, run }: CliContext): readonly string[] => {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard', '--', '*.yaml', '*.yml'];
  const git = spawnSync('git', args, { cwd: workspace, env: run.env, encoding: 'utf8', maxBuffer: 2 ** 26 });
  if (git.status === 0) return git.stdout.split('\0').filter(Boolean).sort();
  try {
    return listWorkspaceYamlFiles(workspace, '.') ?? [];
  } catch {
    run.log.warning('Cannot read all folders here, so no chart or kustomization was looked for');
    return [];
  }
};
