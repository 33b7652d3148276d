// Uses kubectl or Helm to convert manifests that the built-in parser rejects. The config layer is pure and cannot run
// programs, so the configuration is parsed twice.
import { createTools } from '../adapters/tools.ts';
import { convertRefusedDocuments } from '../application/objects/convert.ts';
import type { ConfigRead } from '../config/read.ts';
import type { Conversions } from '../kube/manifests/read.ts';
import { configure } from './configure.ts';
import type { Invocation } from './invocation.ts';

/**
 * Loads the configuration, converting manifests where needed. The returned invocation includes the conversions, for
 * code that parses the configuration again.
 */
export const configureWithConversions = async (
  run: Invocation,
): Promise<{ readonly run: Invocation; readonly read: ConfigRead }> => {
  const unparsedManifests = new Set<string>();
  const result = configure({ ...run, findConversions: (text) => void unparsedManifests.add(text) });
  // A command such as `abort` does not need the manifest, and must not wait for kubectl or Helm.
  if (unparsedManifests.size === 0 || 'control' in result) return { run, read: result };

  const { context, environment } = run;
  const workspace = context.workspace ?? process.cwd();
  const tools = createTools({ workspace, temporary: context.temporary, environment, kubeconfig: () => '' });
  const conversions = new Map<string, Conversions>();
  for (const text of unparsedManifests) conversions.set(text, await convertRefusedDocuments(tools, text));
  const runWithConversions: Invocation = { ...run, findConversions: (text) => conversions.get(text) };
  return { run: runWithConversions, read: configure(runWithConversions) };
};
