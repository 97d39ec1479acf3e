# Completion for bash, from `@PROGRAM@ completion bash`.

_@PROGRAM@_lookup() {
  case $1 in
@TABLE@
    *) return 1 ;;
  esac
}

_@PROGRAM@() {
  local words=() entries=() command=top position=1 option='' previous='' word i
  # Bash splits words at these characters. Join them again.
  for ((i = 1; i <= COMP_CWORD; i++)); do
    word=${COMP_WORDS[i]}
    if ((i > 1)) && [[ $word == [=:@] || ${COMP_WORDS[i - 1]} == [=:@] ]]; then
      words[${#words[@]} - 1]+=$word
    else
      words+=("$word")
    fi
  done
  local current=${words[${#words[@]} - 1]}

  for word in "${words[@]:0:${#words[@]}-1}"; do
    if [[ -n $option ]]; then
      option=''
    elif [[ $word == -* ]]; then
      _@PROGRAM@_lookup "$command $word" && option=$word
    elif [[ $command == top ]]; then
      command=$word
    else
      position=$((position + 1)) previous=$word
    fi
  done
  [[ $current == --*=* ]] && option=${current%%=*} current=${current#*=}

  entries=()
  if [[ -n $option ]]; then
    _@PROGRAM@_lookup "$command $option"
  elif [[ $current == -* ]]; then
    _@PROGRAM@_lookup "$command -"
  else
    { ((position == 2)) && _@PROGRAM@_lookup "$command after $previous"; } ||
      _@PROGRAM@_lookup "$command $position" || _@PROGRAM@_lookup "$command more" ||
      _@PROGRAM@_lookup "$command -"
  fi

  COMPREPLY=()
  for word in "${entries[@]}"; do
    case $word in
      '<file>') compopt -o default ;;
      '<dir>') compopt -o dirnames ;;
      "$current"*) COMPREPLY+=("${word%%:*}") ;;
    esac
  done
}

complete -F _@PROGRAM@ @PROGRAM@
