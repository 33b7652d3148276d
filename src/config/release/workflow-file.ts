import type { WorkflowFile } from '../../rollout/model/checks.ts';
import { entryOf, type MapTree, parseYaml, type Tree } from '../text/tree.ts';

/**
 * What a workflow of GitHub says of starting it; null: it cannot be read as one. `on` is a name, a list of names or a map:
 * github/docs@0322d9c, workflow-syntax.md
 */
export const readWorkflowFile = (text: string): WorkflowFile | null => {
  const { tree } = parseYaml('', text, '');
  if (tree?.kind !== 'map') return null;
  const on = entryOf(tree, 'on')?.value ?? null;
  const name = entryOf(tree, 'run-name')?.value;
  return {
    inputs: on !== null && has(on, 'workflow_dispatch') ? inputsOf(on) : null,
    runName: name?.kind === 'scalar' ? name.text : '',
  };
};

const has = (on: Tree, event: string): boolean => {
  if (on.kind === 'scalar') return on.text === event;
  return on.kind === 'map' ? entryOf(on, event) !== null : on.items.some((one) => has(one, event));
};

const mapAt = (tree: Tree | undefined, key: string): MapTree | null => {
  const value = tree?.kind === 'map' ? entryOf(tree, key)?.value : undefined;
  return value?.kind === 'map' ? value : null;
};

const inputsOf = (on: Tree): NonNullable<WorkflowFile['inputs']> => {
  const inputs = mapAt(mapAt(on, 'workflow_dispatch') ?? undefined, 'inputs');
  return (inputs?.entries ?? []).map(({ key, value }) => {
    const textAt = (name: string): string | null => {
      const found = value.kind === 'map' ? entryOf(value, name)?.value : undefined;
      return found?.kind === 'scalar' ? found.text : null;
    };
    return { name: key, isNeeded: textAt('required') === 'true' && (textAt('default') ?? '') === '' };
  });
};
