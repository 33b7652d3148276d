import type { RunEvent } from '../runner/index.ts';
import { buildGitHubUser } from './people.ts';
import type { Comment } from './state.ts';

/** Builds a `pull_request` event. For a fork, the head and base repositories differ. */
export const buildPullRequestEvent = (pull: {
  readonly number: number;
  readonly headSha: string;
  readonly repository?: string;
  readonly headRepository?: string;
}): RunEvent => {
  const { number, headSha, repository = 'acme/checkout', headRepository = repository } = pull;
  const buildRepo = (full_name: string): object => ({ full_name, fork: full_name !== repository });
  return {
    name: 'pull_request',
    // GITHUB_SHA is the merge commit, not the head.
    sha: '0123456789abcdef0123456789abcdef01234567',
    ref: `refs/pull/${number}/merge`,
    payload: {
      action: 'synchronize',
      number,
      pull_request: {
        number,
        state: 'open',
        head: { sha: headSha, ref: 'feature', repo: buildRepo(headRepository) },
        base: { ref: 'main', repo: buildRepo(repository) },
      },
      repository: { full_name: repository, private: false },
    },
  };
};

export const buildPushEvent = (sha: string, repository = 'acme/checkout'): RunEvent => ({
  name: 'push',
  sha,
  ref: 'refs/heads/main',
  payload: { ref: 'refs/heads/main', after: sha, repository: { full_name: repository, private: false } },
});

/** Builds an `issue_comment` event. Its workflow runs on the default branch, not on the pull request's branch. */
export const buildCommentEvent = (
  comment: Comment,
  changes: {
    readonly action?: 'created' | 'edited' | 'deleted';
    readonly repository?: string;
    /** True if the comment is on an issue instead of a pull request. */
    readonly isIssue?: boolean;
  } = {},
): RunEvent => {
  const { action = 'created', repository = 'acme/checkout', isIssue = false } = changes;
  return {
    name: 'issue_comment',
    ref: 'refs/heads/main',
    payload: {
      action,
      issue: { number: comment.issue, ...(!isIssue && { pull_request: {} }) },
      comment: {
        id: comment.id,
        body: comment.body,
        user: buildGitHubUser(comment.author),
        created_at: comment.createdAt,
        updated_at: comment.updatedAt,
        author_association: 'OWNER',
        performed_via_github_app: null,
      },
      sender: buildGitHubUser(comment.author),
      repository: { full_name: repository, private: false },
    },
  };
};

/**
 * Builds a `workflow_run` event. It describes the triggering run, but lacks the payload of the event that started that
 * run.
 */
export const buildWorkflowRunEvent = (triggeringRun: {
  /** The event that started the triggering run. It is `workflow_run` if that run was itself triggered by another. */
  readonly event: string;
  readonly actor: string;
  readonly headRepository?: string;
  readonly repository?: string;
}): RunEvent => {
  const { event, actor, repository = 'acme/checkout', headRepository = repository } = triggeringRun;
  return {
    name: 'workflow_run',
    ref: 'refs/heads/main',
    payload: {
      action: 'completed',
      workflow_run: {
        event,
        status: 'completed',
        conclusion: 'success',
        head_branch: 'main',
        head_sha: 'c0ffeec0ffeec0ffeec0ffeec0ffeec0ffeec0ff',
        head_repository: { full_name: headRepository, fork: headRepository !== repository },
        actor: buildGitHubUser(actor),
        triggering_actor: buildGitHubUser(actor),
        pull_requests: [],
      },
      sender: buildGitHubUser(actor),
      repository: { full_name: repository, private: false },
    },
  };
};
