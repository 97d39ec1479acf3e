# ballast_action_of(RESULT CLONE) finds the name under which a GitHub workflow can use the sweep
# action of this clone: "owner/repository/.github/actions/sweep@commit". The commit is the newest
# one of HEAD that the remote "origin" has too. The result is empty if that remote is not on GitHub,
# or if that commit is older than the action. A checkout of a tag has no branches, so there the
# commit is HEAD.
function(ballast_action_of result clone)
  set(${result} "" PARENT_SCOPE)
  # Naming .git keeps Git from answering for a repository that only holds a copy of the sources.
  set(git git --git-dir ${clone}/.git)
  set(quietly ERROR_QUIET OUTPUT_STRIP_TRAILING_WHITESPACE)
  execute_process(COMMAND ${git} remote get-url origin OUTPUT_VARIABLE url ${quietly})
  string(REGEX REPLACE "[.]git/?$|/$" "" url "${url}")
  set(name "[A-Za-z0-9_.-]+")
  if(NOT url MATCHES "^([a-z]+://)?([^/]*@)?github[.]com(:|/|:[0-9]+/)(${name}/${name})$")
    return()
  endif()
  set(repository ${CMAKE_MATCH_4})
  execute_process(COMMAND ${git} rev-parse HEAD OUTPUT_VARIABLE commit ${quietly})
  execute_process(COMMAND ${git} rev-list --boundary HEAD --not --remotes=origin
    OUTPUT_VARIABLE unpushed ${quietly})
  if(unpushed MATCHES "-([0-9a-f]+)")
    set(commit ${CMAKE_MATCH_1})
  endif()
  execute_process(COMMAND ${git} cat-file -e ${commit}:.github/actions/sweep/action.yml
    RESULT_VARIABLE lacks_action ${quietly})
  if(NOT lacks_action)
    set(${result} ${repository}/.github/actions/sweep@${commit} PARENT_SCOPE)
  endif()

  # Git appends to this file whenever HEAD moves.
  execute_process(COMMAND ${git} rev-parse --git-path logs/HEAD OUTPUT_VARIABLE log ${quietly})
  if(EXISTS "${log}")
    set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${log})
  endif()
endfunction()
