# Completion of commands and flags in fish, as `sluice COMMAND --help` lists them.
function __sluice_choices
    set -l words (commandline -opc)
    contains -- -- $words; and return 1
    set -l subcommand
    for word in $words[2..4]
        string match -q -- '-*' $word; and break # commands precede flags
        set -a subcommand $word
    end
    set -l help (sluice $subcommand --help 2>/dev/null)
    if string match -q -- '-*' (commandline -ct)
        string match -ra -- '--[a-z][a-z0-9.-]*[a-z0-9]' $help
    else
        printf '%s\n' $help | sed -n '/^Subcommands:/,$ s/^  \([a-z][a-z-]*\) .*/\1/p' | string match -r '.+'
    end
end
complete -c sluice -f -n '__sluice_choices >/dev/null' -a '(__sluice_choices)'
