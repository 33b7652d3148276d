import type { WorkflowFile } from '../../base/model/checks.ts';
import { findMapEntry, type MapTree, parseYaml, type Tree } from '../text/tree.ts';

/**
 * Reads the `workflow_dispatch` inputs and the `run-name` of a GitHub workflow. Returns null if the text is not a YAML
 * map. `on` may be a name, a list of names or a map. Source: github/docs@0322d9c, workflow-syntax.md.
 */
export const parseWorkflowFile = (text: string): WorkflowFile | null => {
  const { tree } = parseYaml('', text, '');
  if (tree?.kind !== 'map') return null;
  const on = findMapEntry(tree, 'on')?.value ?? null;
  const name = findMapEntry(tree, 'run-name')?.value;
  return {
    inputs: on !== null && hasTrigger(on, 'workflow_dispatch') ? listDispatchInputs(on) : null,
    runName: name?.kind === 'scalar' ? name.text : '',
  };
};

const hasTrigger = (on: Tree, event: string): boolean => {
  if (on.kind === 'scalar') return on.text === event;
  return on.kind === 'map' ? findMapEntry(on, event) !== null : on.items.some((item) => hasTrigger(item, event));
};

const findChildMap = (tree: Tree | undefined, key: string): MapTree | null => {
  const value = tree?.kind === 'map' ? findMapEntry(tree, key)?.value : undefined;
  return value?.kind === 'map' ? value : null;
};

const listDispatchInputs = (on: Tree): NonNullable<WorkflowFile['inputs']> => {
  const inputs = findChildMap(findChildMap(on, 'workflow_dispatch') ?? undefined, 'inputs');
  return (inputs?.entries ?? []).map(({ key, value }) => {
    const readScalarField = (name: string): string | null => {
      const node = value.kind === 'map' ? findMapEntry(value, name)?.value : undefined;
      return node?.kind === 'scalar' ? node.text : null;
    };
    return { name: key, isNeeded: readScalarField('required') === 'true' && (readScalarField('default') ?? '') === '' };
  });
};
