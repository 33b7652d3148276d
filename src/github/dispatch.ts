import type { WorkflowQuestion } from '../ports/workflows.ts';
import type { GitHubClient } from './client.ts';
import type { Finder } from './workflow-files.ts';

type Call = GitHubClient['call'];

const ROUTE = 'POST /repos/{owner}/{repo}/actions/workflows/{workflow_id}/dispatches';

/**
 * Starts a workflow with the inputs that its file declares. The file is read before each dispatch, which is free while it
 * does not change. GitHub refuses what it does not know and names it, and it is left out from then on:
 * - `return_run_details`, which names the run, on Enterprise Servers up to 3.19: `"return_run_details" is not a permitted
 *   key.` (benc-uk/workflow-dispatch#86). github/rest-api-description has it for github.com since 2026-02.
 * - inputs of a workflow whose file cannot be read: `Unexpected inputs provided: ["weight"]` (Codex-/return-dispatch#188).
 */
export const createDispatcher = (
  call: Call,
  inputsOf: Finder['inputsOf'],
): ((question: WorkflowQuestion) => ReturnType<Call>) => {
  let hasRunDetails = true;
  const learned = new Map<string, readonly string[]>();
  return async ({ file, ref, inputs }) => {
    const declared = learned.get(file) ?? (await inputsOf(file, ref));
    let names = Object.keys(inputs).filter((name) => declared?.includes(name) ?? true);
    for (;;) {
      const details = hasRunDetails ? { return_run_details: true } : null;
      const given = Object.fromEntries(names.map((name) => [name, inputs[name]]));
      const sent = await call(ROUTE, { workflow_id: file, ref, inputs: given, ...details });
      if (sent.ok || sent.problem.kind !== 'invalid') return sent;
      const { message } = sent.problem;
      if (details !== null && message.includes('return_run_details')) hasRunDetails = false;
      else if (names.length > 0 && /unexpected inputs/i.test(message)) {
        const accepted = names.filter((name) => !message.includes(`"${name}"`));
        names = accepted.length === names.length ? [] : accepted;
        learned.set(file, names);
      } else return sent;
    }
  };
};
