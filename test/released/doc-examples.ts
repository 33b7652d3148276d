// Reads an example from the docs of a released version, with the parser of that version or of this checkout.
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { isDeepStrictEqual } from 'node:util';
import { isRecord } from '../../src/base/util/shape.ts';

export type ExampleInputs = Readonly<Record<string, string>>;

export interface DocExample {
  /** The page, and the block or the words on it. */
  readonly where: string;
  /** The example's inputs, which override `BASE_INPUTS`. */
  readonly inputs?: ExampleInputs;
  /** The text of the config file. */
  readonly file?: string;
  /** The arguments of the CLI, which give further inputs. */
  readonly args?: readonly string[];
}

export interface CapturedDocExample extends DocExample {
  /** The parsed values that the example changes, by their path in the parser's result. */
  readonly meaning: Readonly<Record<string, unknown>>;
}

const BASE_INPUTS: ExampleInputs = { image: 'registry.example/base:1', deployment: 'checkout' };

const MANIFEST = `apiVersion: apps/v1
kind: Deployment
metadata: { name: checkout }
spec:
  selector: { matchLabels: { app: checkout } }
  template:
    metadata: { labels: { app: checkout } }
    spec: { containers: [{ name: app, image: "a/b:2" }] }
`;

const JOB = `apiVersion: batch/v1
kind: Job
metadata: { name: smoke-test }
spec: { template: { spec: { containers: [{ name: test, image: "a/b:2", args: ["http://{{service}}/"] }] } } }
`;

/** Maps the path of each value, such as `spec.steps.0.weight`, to the value. A list also has its `length`. */
const flatten = (value: unknown, path = ''): readonly (readonly [string, unknown])[] => {
  const members = isRecord(value) || Array.isArray(value) ? Object.entries(value) : [];
  if (Array.isArray(value)) members.push(['length', value.length]);
  if (members.length === 0) return value === undefined ? [] : [[path, value]];
  return members.flatMap(([key, member]) => flatten(member, path === '' ? key : `${path}.${key}`));
};

export const importFromCheckout = <Module>(checkout: string, file: string): Promise<Module> =>
  import(pathToFileURL(join(checkout, file)).href);

export const createExampleReader = async (checkout: string) => {
  const load = <Module>(file: string): Promise<Module> => importFromCheckout(checkout, `src/${file}`);
  const config = await load<typeof import('../../src/config/read.ts')>('config/read.ts');
  const { ADAPTER_CATALOG } = await load<typeof import('../../src/front-ends/bootstrap/configure.ts')>(
    'front-ends/bootstrap/configure.ts',
  );
  const program = await load<typeof import('../../src/front-ends/cli/program.ts')>('front-ends/cli/program.ts');
  const flags = await load<typeof import('../../src/front-ends/cli/flags.ts')>('front-ends/cli/flags.ts');

  const readFlags = async (args: readonly string[]): Promise<ExampleInputs> => {
    let inputs: ExampleInputs = {};
    const launch = { programName: 'canary-rollout', version: '', args };
    const parser = program.buildCommandLineParser(launch, async ({ name }, options) => {
      const isActionCommand = !['init', 'history', 'rbac', 'kubeconfig'].includes(name);
      inputs = { ...flags.readInputsFromFlags(options, {}, '/').values, command: isActionCommand ? name : 'plan' };
    });
    await parser.parseAsync(args, { from: 'user' });
    return inputs;
  };

  /** Returns the example's errors, and all values of the parser's result. */
  const read = async ({ inputs, file, args }: Omit<DocExample, 'where'>) => {
    const text = {
      inputs: { ...BASE_INPUTS, ...inputs, ...(args && (await readFlags(args))) },
      unknownInputs: [],
      file: file === undefined ? null : { path: '.github/canary.yml', text: file },
      readWorkspaceFile: (path: string) => ({ kind: 'read', text: path.includes('smoke') ? JOB : MANIFEST }) as const,
    };
    let result = config.parseConfigToSpec(text, ADAPTER_CATALOG);
    if (result.kind === 'invalid') {
      const controllerResult = config.parseConfigToSpec({ ...text, hasExternalController: true }, ADAPTER_CATALOG);
      result = config.deferControllerDependentErrors(result, controllerResult);
    }
    const { warnings, ...parsed } = result;
    // `status` and `abort` downgrade most errors to warnings, which keep their position.
    const errors = [...config.listConfigErrors(result), ...warnings.filter(({ position }) => position !== undefined)];
    return { errors: errors.map(({ message }) => message), values: Object.fromEntries(flatten(parsed)) };
  };

  const defaults = [await read({}), await read({ inputs: { command: 'status' } })];
  const isDefault = (path: string, value: unknown): boolean =>
    defaults.some(({ values }) => isDeepStrictEqual(values[path], value));
  const withoutDefaults = (values: CapturedDocExample['meaning']): CapturedDocExample['meaning'] =>
    Object.fromEntries(Object.entries(values).filter(([path, value]) => !isDefault(path, value)));

  return { read, withoutDefaults };
};
