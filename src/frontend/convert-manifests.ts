// Reads the configuration with the help of kubectl or Helm. The config layer is pure and cannot run them, so it is read twice.
import { createTools } from '../adapters/tools.ts';
import { convertRefusedDocuments } from '../application/objects/convert.ts';
import type { ConfigRead } from '../config/read.ts';
import type { Conversions } from '../kube/manifests/read.ts';
import { configure } from './configure.ts';
import type { Invocation } from './invocation.ts';

/** The returned invocation has the conversions, for code that reads the configuration again. */
export const configureWithConversions = async (
  run: Invocation,
): Promise<{ readonly run: Invocation; readonly read: ConfigRead }> => {
  const refusedTexts = new Set<string>();
  const read = configure({ ...run, findConversions: (text) => void refusedTexts.add(text) });
  // A command such as `abort` works without the manifest, and must not wait for a tool.
  if (refusedTexts.size === 0 || 'control' in read) return { run, read };

  const { context, environment } = run;
  const workspace = context.workspace ?? process.cwd();
  const tools = createTools({ workspace, temporary: context.temporary, environment, kubeconfig: () => '' });
  const conversions = new Map<string, Conversions>();
  for (const text of refusedTexts) conversions.set(text, await convertRefusedDocuments(tools, text));
  const converted: Invocation = { ...run, findConversions: (text) => conversions.get(text) };
  return { run: converted, read: configure(converted) };
};
