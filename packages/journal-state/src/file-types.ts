/** A file's attributes. */
export interface FileSpec {
  /** Permission bits, for example 0o644; at most 0o7777. */
  readonly mode?: number;
  /** `user:group` */
  readonly owner?: string;
  /** The content is a template: each node gets its own values for names such as `{{node.name}}`. */
  readonly template?: true;
  /** `liquid`: the template has tags and filters, not only names. `json`: the content is a variable with a list or a table. */
  readonly syntax?: 'json' | 'liquid';
  /** Missing for a regular file. The other types have no content, so their `value` is null. */
  readonly type?: 'absent' | 'directory' | 'link';
  /** The path to which a `link` leads. */
  readonly target?: string;
  /** The units to reload after the file has changed on a running node. In a `Modify`, an empty list removes them. */
  readonly reload?: readonly string[];
  /** Like `reload`, for the units to restart. */
  readonly restart?: readonly string[];
  /** A program and its arguments, which must accept the new content. `%s` is its file. In a `Modify`, an empty list removes it. */
  readonly check?: readonly string[];
  /** Like `check`, but runs after a change and after its undo. */
  readonly run?: readonly string[];
  /** The seconds for each of `check` and `run`: 1 to 3600, default 60. In a `Modify`, 0 removes it. */
  readonly timeout?: number;
  /** The node moves undeclared files out of this directory. Only a `Modify` has `false`, which removes it. */
  readonly purge?: boolean;
  /** The image owns the path. The item has only its mode and owner, or the content is a part of the file. A `Modify` keeps it. */
  readonly edit?: 'attributes' | 'block' | 'lines';
  /** For `lines`: regular expressions. Other lines that match are removed. */
  readonly replaces?: readonly string[];
  /** A regular expression for the line before which new lines or the block go. In a `Modify`, an empty text removes it. */
  readonly before?: string;
  /** Like `before`. Without both, they go to the end. */
  readonly after?: string;
  /** Begins the two marker lines of a `block`. Default `#`. */
  readonly comment?: string;
  /** `run` follows the start of these units. In a `Modify`, an empty list removes them. */
  readonly wait_for?: readonly string[];
  /** The node writes the content only if the file is missing or unchanged. Only a `Modify` has `false`, which removes it. */
  readonly initial?: boolean;
  /** The lines or the block add to other edits of a path. The key is that path, `#` and this name. */
  readonly part?: string;
  /** In a rollout, a node drains before this file changes. Only a `Modify` has `false`, which removes it. */
  readonly drain?: boolean;
  /** In a rollout, all nodes get a change of this file at the same time. Only a `Modify` has `false`, which removes it. */
  readonly together?: boolean;
}
