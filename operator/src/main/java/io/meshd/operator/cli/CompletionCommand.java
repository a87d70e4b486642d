package io.meshd.operator.cli;

import io.meshd.operator.cli.common.Command;
import io.meshd.operator.cli.common.CommandSpec;
import io.meshd.operator.cli.common.ExitStatus;
import io.meshd.operator.cli.common.Invocation;
import java.util.Locale;
import java.util.Objects;

/** Prints the completion script for a shell. The script asks the program for completions, see {@link Completion}. */
final class CompletionCommand implements Command {
    private static final String BASH = """
            # bash completion for meshd, printed by `meshd completion bash`.
            _meshd() {
                local line=${COMP_LINE:0:COMP_POINT} word kind=
                local -a typed
                # Without -r, which would take "My\\ keys" for two words.
                read -a typed <<<"$line"
                # A new word begins after a blank.
                [[ $line == *[[:blank:]] ]] && typed+=('')
                COMPREPLY=()
                while IFS=$'\t' read -r word _; do
                    case $word in
                        :file) kind=-f ;;
                        :directory) kind=-d ;;
                        *) COMPREPLY+=("$word") ;;
                    esac
                done < <("${1/#\\~\\//$HOME/}" __complete "${typed[@]:1}" 2>/dev/null)
                if [[ -n $kind ]]; then
                    compopt -o filenames
                    mapfile -t -O ${#COMPREPLY[@]} COMPREPLY < <(compgen "$kind" -- "$2")
                fi
            }
            complete -F _meshd meshd ./meshd
            """;

    private static final String ZSH = """
            #compdef meshd
            # zsh completion for meshd, printed by `meshd completion zsh`: a file _meshd in a directory of $fpath.
            _meshd() {
                local line kind= found=1 program=${${(Q)words[1]}/#\\~\\//$HOME/}
                local -a offered
                for line in "${(@f)$($program __complete "${(@Q)words[2,CURRENT-1]}" "$PREFIX" 2>/dev/null)}"; do
                    case $line in
                        (:file) kind=-f ;;
                        (:directory) kind=-/ ;;
                        (?*) offered+=("${${line%%$'\t'*}//:/\\:}:${line#*$'\t'}") ;;
                    esac
                done
                compset -P '--*='
                (($#offered)) && _describe meshd offered && found=0
                [[ -n $kind ]] && _files ${kind:#-f} && found=0
                return found
            }

            # In a file of $fpath this is the body of _meshd. With `source` it only defines the function.
            if [[ $zsh_eval_context[-1] == loadautofunc ]]; then
                _meshd "$@"
            else
                compdef _meshd meshd
            fi
            """;

    private static final String FISH = """
            # fish completion for meshd, printed by `meshd completion fish`.
            function __meshd_offer
                set -l current (commandline -ct)
                set -l option (string match -r -- '^--[^=]+=' $current)
                set -l value (string replace -- "$option" '' "$current")
                set -l typed (commandline -opc)
                set -l program (string replace -r '^~/' "$HOME/" -- $typed[1])
                set -l offered
                for line in (command $program __complete $typed[2..-1] "$current" 2>/dev/null)
                    switch $line
                        case :file
                            # What fish offers after a command that it does not know.
                            set -a offered (complete -C "__meshd_file $value")
                        case :directory
                            set -a offered (__fish_complete_directories "$value")
                        case '*'
                            set -a offered $line
                    end
                end
                for word in $offered
                    echo "$option$word"
                end
            end
            complete -c meshd -f -a '(__meshd_offer)'
            """;

    @Override
    public CommandSpec spec() {
        return CommandSpec.of("completion", "Print the completion for a shell: commands, options, names of peers.")
                .taking("bash|zsh|fish", 1, 1)
                .saying("The packages install it. To install it by hand, write it to:",
                        "  bash  ~/.local/share/bash-completion/completions/meshd",
                        "  zsh   _meshd in a directory of $fpath, before compinit runs",
                        "  fish  ~/.config/fish/completions/meshd.fish")
                .example("meshd completion bash > ~/.local/share/bash-completion/completions/meshd", "for new shells")
                .example("source <(meshd completion bash)", "for this shell only");
    }

    @Override
    public int run(Invocation invocation) {
        invocation.verbatim(script(Objects.requireNonNull(invocation.argument(0)).toLowerCase(Locale.ROOT)));
        return ExitStatus.DONE;
    }

    /** Returns the script for a shell. */
    static String script(String shell) {
        return switch (shell) {
            case "bash" -> BASH;
            case "zsh" -> ZSH;
            case "fish" -> FISH;
            default -> throw new IllegalArgumentException("no completion for " + shell);
        };
    }
}
