# Completion for fish, from `@PROGRAM@ completion fish`.

function __@PROGRAM@_lookup
  switch $argv[1]
@TABLE@
    case '*'
      return 1
  end
end

function __@PROGRAM@_complete
  set -l command top
  set -l position 1
  set -l option ''
  set -l previous ''
  for word in (commandline -opc)[2..-1]
    if test -n "$option"
      set option ''
    else if string match -q -- '-*' $word
      __@PROGRAM@_lookup "$command $word" >/dev/null; and set option $word
    else if test $command = top
      set command $word
    else
      set position (math $position + 1)
      set previous $word
    end
  end
  set -l current (commandline -ct)
  set -l prefix ''
  if set -l parts (string match -r -- '^(--[^=]+)=(.*)' "$current")
    set option $parts[2]
    set prefix $option=
    set current $parts[3]
  end

  set -l keys "$command $position" "$command more" "$command -"
  test $position = 2; and set -p keys "$command after $previous"
  string match -q -- '-*' "$current"; and set keys "$command -"
  test -n "$option"; and set keys "$command $option"

  for entry in (for key in $keys; __@PROGRAM@_lookup $key; and break; end)
    switch $entry
      case '<file>'
        # Fish completes file names for a command that it does not know.
        string join -- \n $prefix(complete -C "__@PROGRAM@_unknown $current")
      case '<dir>'
        string join -- \n $prefix(__fish_complete_directories "$current")
      case ''
      case '*'
        string replace -- : \t $prefix$entry
    end
  end
end

complete -c @PROGRAM@ -f -a '(__@PROGRAM@_complete)'
