# A model fails if its design goes wrong, or if nothing goes wrong without one of its rules.
kindred_test(model_decisions models 1800
  ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/decisions.py 3000)
foreach(model barriers disasters forgetting founding topology)
  kindred_test(model_${model} models 1800
    ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/${model}.py 20000)
endforeach()
