import type { GitHubApiContract } from './contract.ts';

export interface Reaction {
  readonly comment: number;
  readonly content: string;
  readonly author: string;
}

export interface Comment {
  readonly id: number;
  readonly issue: number;
  body: string;
  /** The number of times that the comment has been edited. */
  edits: number;
  readonly author: string;
  /** An ISO timestamp in whole seconds, as GitHub reports it. */
  readonly createdAt: string;
  updatedAt: string;
}

export interface StoredCommitStatus {
  readonly id: number;
  readonly createdAt: string;
  readonly sha: string;
  readonly state: string;
  readonly context: string;
  readonly description: string;
  readonly targetUrl: string;
}

export interface PullRequest {
  readonly number: number;
  readonly headSha: string;
  readonly title?: string;
  readonly state?: 'open' | 'closed';
  readonly base?: string;
  /** The pull request's commits other than its head. */
  readonly commits?: readonly string[];
  readonly isFork?: boolean;
}

/** A workflow file in the repository, and the behaviour of its runs. */
export interface MockWorkflow {
  /** The file's name in `.github/workflows`. */
  readonly file: string;
  readonly text: string;
  /** The branches and tags that have this version of the file. Defaults to `main`, the default branch. */
  readonly on?: readonly string[];
  readonly isDisabled?: boolean;
  /** Returns the fields that differ from the default run, which succeeds after a few seconds. */
  readonly customiseRun?: (run: MockWorkflowRun) => Partial<MockWorkflowRun>;
}

export interface MockWorkflowRun {
  readonly id: number;
  readonly file: string;
  readonly ref: string;
  readonly inputs: Readonly<Record<string, string>>;
  readonly title: string;
  readonly startedAt: number;
  /** The time before a runner picks up the run. Until then, its status is the value of `waits`. */
  readonly queuedMs: number;
  readonly waits: string;
  readonly takesMs: number;
  readonly conclusion: string;
  cancelledAt: number | null;
}

export interface GitHubState {
  readonly repository: string;
  readonly isPrivate: boolean;
  readonly pulls: readonly PullRequest[];
  readonly comments: Comment[];
  readonly deleted: Comment[];
  /** The repository's commits, newest first. A commit without `branch` is on `main`. */
  readonly commits: readonly { readonly sha: string; readonly message: string; readonly branch?: string }[];
  /** Deployment records as they were sent. */
  readonly records: Map<string, Readonly<Record<string, string>>>;
  readonly reactions: Reaction[];
  /** Each collaborator's role, by login. Any other user can read a public repository. */
  readonly roles: Record<string, string>;
  readonly statuses: StoredCommitStatus[];
  readonly workflows: readonly MockWorkflow[];
  readonly runs: MockWorkflowRun[];
  /** The permissions that the job's token lacks. */
  readonly lacks: readonly ('actions' | 'contents')[];
  /** Whether a dispatch can return the run that it started. GitHub Enterprise Server up to 3.19 cannot. */
  readonly hasRunDetails: boolean;
}

export interface GitHubResponse {
  readonly code: number;
  readonly body: unknown;
  readonly headers?: Record<string, string>;
}

export interface RouteRequest {
  readonly state: GitHubState;
  readonly contract: GitHubApiContract;
  readonly url: URL;
  readonly parameters: readonly string[];
  readonly body: unknown;
}

export interface GitHubApiRoute {
  readonly method: string;
  readonly template: string;
  readonly parameters: readonly string[];
  readonly handle: (request: RouteRequest) => GitHubResponse;
}
